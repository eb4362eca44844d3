gavel_module(doctor gavel-base gavel-alarms)
