# Three members on one machine, for evaluation and development (docs/containers.md).
# They use TLS and access control, with the files that `gavel init dev` has written next to this one.
x-member: &member
  image: localhost/gavel:0.4.0
  # Only the user who ran gavel init can read those files.
  user: ${OWNER:?write OWNER=UID:GID of the folder dev into the file .env}
  restart: unless-stopped
  stop_grace_period: 2m
  read_only: true
  tmpfs: ["/run/gavel:mode=1777"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, gavel, ready]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 1m

services:
  gavel-1:
    <<: *member
    hostname: gavel-1
    ports: ["127.0.0.1:7400:7400"]
    volumes: ["gavel-1:/var/lib/gavel", "./dev/hosts/gavel-1:/etc/gavel:ro,z"]
  gavel-2:
    <<: *member
    hostname: gavel-2
    ports: ["127.0.0.1:7401:7400"]
    volumes: ["gavel-2:/var/lib/gavel", "./dev/hosts/gavel-2:/etc/gavel:ro,z"]
  gavel-3:
    <<: *member
    hostname: gavel-3
    ports: ["127.0.0.1:7402:7400"]
    volumes: ["gavel-3:/var/lib/gavel", "./dev/hosts/gavel-3:/etc/gavel:ro,z"]

volumes:
  gavel-1:
  gavel-2:
  gavel-3:
