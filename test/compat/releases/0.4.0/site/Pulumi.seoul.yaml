encryptionsalt: v1:FzHlFHEDfz4=:v1:rInvi5qEty7OJy9l:4uEODdm5V+n24zRXSudCs+BOKuIkvA==
