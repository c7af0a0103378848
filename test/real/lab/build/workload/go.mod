module quorate/lab/workload

go 1.24.0
