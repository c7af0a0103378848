module quorate/lab/pause

go 1.27
