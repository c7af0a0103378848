encryptionsalt: v1:XKKRMoXMZS0=:v1:C97ECWL9tqBLfP5g:RruJ5x+tsTQv1FfQW/KbZzYK9UvYZw==
