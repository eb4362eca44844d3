gavel_room(alarms gavel-base)
