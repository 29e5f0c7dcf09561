module example.test/mailbox

go 1.22
