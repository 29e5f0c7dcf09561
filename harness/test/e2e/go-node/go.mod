module broadcast

go 1.27
