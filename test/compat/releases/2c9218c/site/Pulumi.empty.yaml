encryptionsalt: v1:AgTbbl7/YDs=:v1:TNrZ3pIEvUXHZX7o:qzICdKI6THMh+uZxVdI0/dcXClnPBQ==
