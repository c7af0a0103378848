encryptionsalt: v1:aeyZUUzNOMM=:v1:MfxhH17BaHagdjMS:iCJ33DBdDIcRNKisFrlMU8rtszihww==
