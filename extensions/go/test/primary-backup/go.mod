module example.com/primary-backup

go 1.22
