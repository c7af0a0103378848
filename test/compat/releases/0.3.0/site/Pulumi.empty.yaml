encryptionsalt: v1:RiiAjsU1C2w=:v1:TEQ9KX5xUSeXWgnO:FNRDL3iME0v6YGHfEucQOjWz+BOizw==
