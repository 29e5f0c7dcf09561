module hearsay.example/hearsay

go 1.21
