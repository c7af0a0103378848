encryptionsalt: v1:E9QG90cVidE=:v1:qz58rQRGIunuojja:AM/2/5oJmJbXrLrh/NFQ2+y6qvZIjw==
