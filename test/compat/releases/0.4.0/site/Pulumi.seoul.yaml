encryptionsalt: v1:XQJqf4zwHx4=:v1:kEKGqQBMdHwNG6jZ:ANcTuvxOrm0li5STM8r03UvnaSaH5w==
