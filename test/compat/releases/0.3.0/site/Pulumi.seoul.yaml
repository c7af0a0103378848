encryptionsalt: v1:NEa1MfrXW0g=:v1:fZU6zf5pTJCH1I2+:ji7OQnDSk7PNk9We6IWbH0slqFPszA==
