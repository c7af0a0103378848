encryptionsalt: v1:DdiriL4m80w=:v1:z+ieuVyIljlVlPLZ:bwbN3rLEVP/JC3TPT3sVQraDHYXETw==
