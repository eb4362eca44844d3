# When each error code occurs and what to do about it. The error reference is generated from this file
# and from api/problem_codes.h, which defines the status and the title of each code.
malformed-request: >-
  The request is not valid HTTP: it is incomplete, has an ambiguous length or a folded header, or does not
  have exactly one `Host`. The connection is closed; fix the client.
malformed-body: >-
  The body is not the expected JSON object, or a field is unknown, duplicated or out of range. Correct what
  `detail` names.
bad-parameter: >-
  A query parameter is invalid or missing. Correct the parameter that `detail` names.
unknown-parameter: >-
  The route does not accept this query parameter. Check its spelling in the HTTP reference.
bad-name: >-
  The name is invalid. A name is UTF-8 with no control characters, and no segment that is empty, `.` or `..`. A
  lock name has 1 to 400 bytes. A key name has up to 2,048 bytes, or 400 until the upgrade is finalised.
bad-header: >-
  A condition, `Gavel-Lock`, `Idempotency-Key`, `Content-Type`, `Gavel-Author`, `Gavel-Reason`,
  `If-Cluster`, `If-Locks-Held`, `Queue-For` or `Last-Event-ID` is invalid. Correct the header that `detail` names.
unsupported-header: >-
  The write has a condition, `Gavel-Lock` or `Content-Range` that it does not support, or an unknown `Gavel-`
  header. Remove or correct the header.
unsupported-mode: >-
  The lock `mode` is unknown. Use `exclusive` or `shared`.
value-not-json: >-
  The content type is JSON, but the value is not valid JSON. Correct the value, or state another content type.
value-not-text: >-
  The key has a content type with `charset=utf-8`, but the value is not UTF-8. Correct the value, or state another
  content type.
tls-required: >-
  The client sent plain HTTP to a port that requires TLS, and the connection is closed. Use an `https://`
  endpoint.
unauthenticated: >-
  The access token is wrong, revoked or expired, or the certificate was removed from its identity. Use a valid
  credential.
invalid-jwt: >-
  The JWT of a sign-in is malformed, expired, not signed by a key of a known issuer, meant for another audience,
  or matches no rule or grant. Get a fresh JWT, or ask an administrator to check the issuer.
forbidden: >-
  The caller, named in `identity`, is not allowed to do this; `reason` and `missing` say why. Ask an
  administrator for the permission.
certificate-required: >-
  The port requires a client certificate, or the Unix socket accepts only root and the member's user; the
  connection is closed. Present a certificate, or connect as one of those users.
origin-not-allowed: >-
  A web page on another origin sent a write. If you trust that origin, add it to `--origins`.
not-found: >-
  The resource does not exist. Check the path.
session-not-found: >-
  The session expired, was closed, never existed, or was asked to stop, as `asked_to_let_go` then says. Stop
  the work under its locks, close it, and create a new session.
key-not-found: >-
  The key does not exist, or did not exist at the requested revision.
job-not-found: >-
  No run of this lock is recorded. List the jobs with `gavel locks jobs`.
member-not-found: >-
  The member does not exist. List the members with `gavel member ls`.
quota-not-found: >-
  No quota is set for exactly this prefix, or for the whole cluster. List the quotas with `GET /v1/quotas`.
schema-not-found: >-
  No schema is set for exactly this prefix. List the schemas with `GET /v1/schemas`.
tag-not-found: >-
  No tag of that name covers the key or prefix. List the tags with `gavel tag ls`.
policy-not-found: >-
  The policy does not exist. Check its name, or create it first.
identity-not-found: >-
  The identity does not exist. Check its name, or create it first.
token-not-found: >-
  The access token or join token does not exist. List the ids with `GET /v1/access/tokens`.
issuer-not-found: >-
  The issuer does not exist. List the issuers with `GET /v1/access/issuers`.
method-not-allowed: >-
  The route does not support this method. Use one from the `Allow` header.
request-timeout: >-
  The headers or the body arrived too slowly, and the connection is closed. Retry on a new connection.
lock-held: >-
  The lock was not granted within `wait`; `holders`, `holder_count` and `position` describe its state. It has
  no holder during a lock-delay or the pause after a restore. Wait longer, or try again with a new `Idempotency-Key`.
deadlock: >-
  Waiting would cause a deadlock; `cycle` lists up to 16 of the waits involved. Release a lock and retry, or
  acquire all the locks in one request.
mode-mismatch: >-
  The session holds or waits for `lock` in the other mode, or with other values of `once`, `every`, `offset` or
  `attempts`. Release it first.
limit-mismatch: >-
  The lock is shared with a different limit, given in `lock_limit` (0 for none). Use the same limit in all
  clients.
already-waiting: >-
  The session already waits for `lock` through a different request. Let that wait finish, or leave the queue
  first.
already-held: >-
  The session already holds some of the requested locks, such as `lock`, or holds them from different grants.
  Release them first, or omit them.
already-run: >-
  A run of `label` has succeeded, or all its attempts have been started; `token`, `state` and `exit_code` describe
  the latest one. Skip the job.
label-too-old: >-
  The job has discarded its oldest records, and `label` is not above their labels, so it may have run already. Use
  labels that increase, such as dates, or forget the job with `gavel locks forget`.
not-holder: >-
  The session or fencing token neither holds nor waits for the lock. It may already have been released or
  lost.
stale-token: >-
  The fencing token is no longer current, or a retried acquire has since lost its lock; `token` is the current
  one, or 0. Stop the protected work and acquire the lock again.
key-not-ephemeral: >-
  A put with `session` would turn an ordinary key into one that is deleted with the session. Use another key,
  delete this one first, or send `If-Match` to replace it.
key-is-ephemeral: >-
  A rollback cannot change a key that has or had a session or a TTL. It found only such keys, or one that has replaced an ordinary value.
  Put the old value yourself, or list the key in `except`.
tag-exists: >-
  The prefix already has a tag of that name. Choose another name, or set `replace` to move the tag.
kept-by-tag: >-
  A tag keeps an old value of the key, so its history was not erased. Remove the tag that `detail` names.
too-much-at-once: >-
  The request would write, delete, read or compare too much, and was not executed; `limit` names the limit and `most`
  gives its value. Split the request.
epoch-mismatch: >-
  The membership has changed; `epoch` is the newest epoch. Review the members and retry.
members-refused: >-
  The membership change is impossible. `reason` is `name-taken`, `address-taken`, `registered-otherwise` (the
  joining member registered earlier with another name or address), `no-voter-left`, `too-many-voters`,
  `too-many-members`, `too-many-pending`, `ids-used-up` or `old-program` (the joining member does not support
  the format level).
unsafe-change: >-
  The change would leave no live quorum; `plan` has the details. Bring the unreachable voters back, or remove
  them first.
not-caught-up: >-
  The member that would vote or become the leader is unreachable, cannot write or lags too far. Retry when it
  has caught up.
cannot-lead: >-
  The chosen member is not a voter, or there is no other voter. Choose a voter, or promote a learner first.
needs-level: >-
  The request requires a newer format level. Upgrade all members, then run `gavel upgrade`.
upgrade-blocked: >-
  The upgrade cannot be finalised yet. Apply the `remedy` of each entry in `obstacles` and retry; if
  `has_begun` is true, do not roll back any member.
future-revision: >-
  A read or rollback names a revision that does not exist yet. Use one that is not higher than `revision`.
schema-conflict: >-
  Existing values do not match the new schema, or there are too many to check; see `conflicts`, `keys_checked`
  and `complete`. Correct the values, or use `force=true`.
access-refused: >-
  The change to access control is not possible. `reason` and `detail` say why.
compacted: >-
  The requested revision is no longer in the watch history or the key history. Read the current state, or use
  a revision from `oldest_revision` onwards.
other-cluster: >-
  The position in `since` belongs to another cluster, or predates a restore or recovery. Read the current
  state and start a new watch.
precondition-failed: >-
  A condition such as `If-Match` does not hold; `revision` is the current revision, or 0 if the key does not
  exist. Read the key again before you retry.
body-too-large: >-
  The request body is too large. A value can have at most 1 MiB.
target-too-long: >-
  The request line exceeds 16 KiB, and the connection is closed. Shorten the URL.
unsupported-encoding: >-
  The body has a `Content-Encoding` other than `identity`. Send it without that encoding.
expectation-failed: >-
  The `Expect` header is not `100-continue`. Remove it.
host-not-allowed: >-
  The request has an unknown `Host`. Use an IP address, `localhost` or the member's own name, or add the
  name to `--hosts`.
wrong-cluster: >-
  `If-Cluster` names another cluster than the member's. Check the endpoints. If the cluster was bootstrapped
  again, restart the client, or run `gavel login` again.
idempotency-key-reused: >-
  The `Idempotency-Key` was already used with a different method, target, body, `Content-Type`, `Gavel-Lock`
  or condition. Use a new key for each write.
idempotency-key-expired: >-
  The cluster no longer remembers this sequenced key, and did not execute this attempt. If the first attempt
  was sent less than half of `retained_ms` ago, resend the write with the next sequence number and this
  response's `Gavel-Revision`; otherwise its outcome is unknown.
rollback-too-large: >-
  The rollback would change more than 20,000 keys, restore more than 16 MiB or examine more than 100,000 keys.
  Roll back smaller prefixes.
schema-violation: >-
  The value does not match the schema of `key`. Correct the errors in `violations`, which lists up to ten.
bad-schema: >-
  The schema is invalid or uses an unsupported feature. `detail` gives the location and the reason.
limit-reached: >-
  A limit of the cluster or of the identity was reached, such as a rate limit; `limit` names it. Retry after
  `Retry-After`, or reduce usage.
header-too-large: >-
  The headers, a chunk header or the trailer exceed 16 KiB, and the connection is closed. Send smaller
  headers.
unknown-method: >-
  The method is not an HTTP method, and the connection is closed. Check its spelling.
no-leader: >-
  The member has no leader, and the request was not executed. Retry on another member, and run `gavel doctor`
  if the error persists.
schema-changed: >-
  The schema changed repeatedly while the value was being validated, and the write was not executed. Retry it.
overloaded: >-
  Admission control rejected the request, a queue is full, or the member cannot write to its disk. The request
  was not executed; retry after `Retry-After` or on another member.
shutting-down: >-
  The member is shutting down. Retry on another member; a waiter keeps its position in the queue.
request-too-old: >-
  The member restarted or sent too many later requests before this one was applied, so it was not executed.
  Retry it.
not-ready: >-
  The member cannot serve requests yet, has not loaded the access control state, or is waiting for the cluster
  to raise an old format level. Use another member, or retry later.
rights-changed: >-
  The caller's permissions changed during a long poll, or the issuer changed during a sign-in. Send the
  request again.
audit-failed: >-
  The member cannot write a required audit record, so the request was not executed. Use another member, and
  fix this member's audit log.
timed-out: >-
  A read, keep-alive or leadership transfer was not confirmed in time. Retry it, on another member if
  possible.
outcome-unknown: >-
  The write may have been executed, or may be executed later. Retry with the same `Idempotency-Key`; without
  one, check its effect before you send it again.
http-version: >-
  The request uses a major version other than HTTP/1. Use HTTP/1.1.
storage-limit-reached: >-
  The cluster has reached its limit on the number or total size of keys or tags, or on the number of jobs; `limit`
  says which. Delete keys, remove tags, or forget retired jobs.
quota-exceeded: >-
  The write would exceed the quota in `quota`. Delete keys, write smaller values or raise the quota.
storage-full: >-
  A member has no disk space or memory for a larger state; its alarms say which. Delete keys, or add disk
  space or memory.
