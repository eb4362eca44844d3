gavel_room(doctor gavel-base)
