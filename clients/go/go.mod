module gavel.invalid/gavel.git/clients/go

go 1.19
