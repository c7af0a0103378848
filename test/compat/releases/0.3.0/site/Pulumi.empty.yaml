encryptionsalt: v1:cWUYI+0xK0w=:v1:9Hu7lYatXVsBQ9qH:mOkzvaqEcocjgK9B1+rM7YqvEslxog==
