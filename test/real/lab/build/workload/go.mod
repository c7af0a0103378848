module quorate/lab/workload

go 1.27
