module hearsay.example/leaks

go 1.22
