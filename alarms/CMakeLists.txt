gavel_module(alarms gavel-base)
