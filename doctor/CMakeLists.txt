gavel_room(doctor gavel-base gavel-alarms)
