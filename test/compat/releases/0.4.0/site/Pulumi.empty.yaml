encryptionsalt: v1:0nKdJ8sMWmQ=:v1:soCOKzJslrLlm0CU:X55vA8D4l9p6ymxtZxCVKXFbFecURQ==
