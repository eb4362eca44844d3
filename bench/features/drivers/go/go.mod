module gavel.invalid/gavel.git/bench/features/drivers/go

go 1.19

require gavel.invalid/gavel.git/clients/go v0.0.0

replace gavel.invalid/gavel.git/clients/go => ../../../../clients/go
