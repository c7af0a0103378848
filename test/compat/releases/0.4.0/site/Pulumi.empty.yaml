encryptionsalt: v1:KhyeU506vLI=:v1:SecLUoVBpZAlwKke:oZPWDUSyb5EhHosD/2jB74ChZYYZqQ==
