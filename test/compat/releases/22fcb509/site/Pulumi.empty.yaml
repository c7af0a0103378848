encryptionsalt: v1:X9hAJLsoKuw=:v1:xIOxZpgvuINFW+hg:MRA93TNTM8Ud8Nl5D1rsEMGyQGtDyw==
