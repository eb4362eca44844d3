# Three members on one machine, for evaluation and development (docs/containers.md).
# TLS is disabled, so the ports are published only on the host's loopback address.
x-member: &member
  image: localhost/gavel:0.3.0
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
  # Each member takes its name from its hostname.
  environment:
    GAVELD_INITIAL_CLUSTER: gavel-1=gavel-1:7500,gavel-2=gavel-2:7500,gavel-3=gavel-3:7500
    GAVELD_JOIN: http://gavel-1:7400,http://gavel-2:7400,http://gavel-3:7400
    GAVELD_LISTEN: 0.0.0.0:7400
    GAVELD_PEER_LISTEN: 0.0.0.0:7500
    GAVELD_INSECURE_LISTEN: "true"
    # Other host names get 421, so that a web page cannot reach the published ports by DNS rebinding.
    GAVELD_HOSTS: gavel-1,gavel-2,gavel-3

services:
  gavel-1:
    <<: *member
    hostname: gavel-1
    ports: ["127.0.0.1:7400:7400"]
    volumes: ["gavel-1:/var/lib/gavel"]
  gavel-2:
    <<: *member
    hostname: gavel-2
    ports: ["127.0.0.1:7401:7400"]
    volumes: ["gavel-2:/var/lib/gavel"]
  gavel-3:
    <<: *member
    hostname: gavel-3
    ports: ["127.0.0.1:7402:7400"]
    volumes: ["gavel-3:/var/lib/gavel"]

volumes:
  gavel-1:
  gavel-2:
  gavel-3:
