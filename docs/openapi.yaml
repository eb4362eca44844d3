openapi: 3.1.0
info:
  title: Gavel
  version: 0.4.0
  summary: A replicated lock and configuration service.
  description: >-
    Any member accepts any request. Every GET route supports HEAD, and every route supports OPTIONS. Every
    response carries Gavel-Revision, Gavel-Leader and X-Request-Id. docs/http-api.md describes the
    conventions. `x-needs` gives the permission that an operation requires when access control is enabled. A
    boolean query parameter is `true` or `false`, in upper or lower case.


    Every operation also accepts two headers that keep a client with its cluster. With `If-Cluster: FINGERPRINT`,
    the value of an earlier Gavel-Cluster, a member of another cluster executes nothing and returns 421
    `wrong-cluster`, and one that does not know its cluster yet returns 503 `no-leader`. With `Known-Endpoints: TAG`,
    which is `0` at first, the response has Gavel-Endpoints if the member's list has another tag.
servers:
  - url: /
    description: The member that serves this document. Configure a generated client with a member's address.
security:
  - {}
  - token: []
  - certificate: []
tags:
  - name: sessions
    description: A session shows that a client is alive. Its locks and ephemeral keys are removed when it expires or is closed.
  - name: locks
    description: Exclusive locks, shared locks and semaphores, with ordered queues and fencing tokens, and jobs that run once.
  - name: config
    description: The key-value store, with transactions, key history, schemas and quotas.
  - name: watches
    description: Ordered streams of changes.
  - name: members
    description: Cluster membership, leadership and upgrades.
  - name: access
    description: Identities, access tokens, policies and issuers of JWTs.
  - name: operations
    description: Status, health checks, metrics, backups, batches and this document.

paths:
  /v1/sessions:
    post:
      tags: [sessions]
      operationId: openSession
      x-needs: '`acquire` on some lock, or `write` on some key.'
      summary: Create a session.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/OpenSession'}
            example: {name: deployer, ttl: 15s}
      responses:
        '201':
          description: >-
            The session, with its full TTL. A retry returns the remaining TTL, or only `id` and `expires_in`
            if the session no longer exists.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Location: {required: true, schema: {type: string}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    get:
      tags: [sessions]
      operationId: listSessions
      x-needs: '`acquire` on some lock, or `write` on some key. The caller sees its own sessions, or all sessions with `read` on all locks.'
      summary: List the sessions, oldest first.
      parameters:
        - $ref: '#/components/parameters/SessionMatch'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, sessions]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  total: {description: 'The number of all sessions, regardless of `match`. It is absent if the caller sees only its own.', type: integer}
                  sessions:
                    type: array
                    items: {$ref: '#/components/schemas/Session'}
                  next_cursor: {$ref: '#/components/schemas/Cursor'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/sessions/{id}:
    parameters:
      - $ref: '#/components/parameters/SessionIdInPath'
    get:
      tags: [sessions]
      operationId: getSession
      x-needs: Ownership of the session, or `read` on all locks. Any caller that may create sessions can read an anonymous session.
      summary: Get a session and the locks that it holds or waits for.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The session.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [sessions]
      operationId: endSession
      x-needs: Ownership of the session, or administrator rights. An anonymous session requires permission for all its locks, waits and keys.
      summary: Close a session, releasing its locks and cancelling its waits, or ask its client to stop.
      description: >-
        Without `force`, the caller is the session's client and has stopped its work. An administrator's request
        for a session of another identity always counts as `force=true`.
      parameters:
        - name: force
          in: query
          description: The session belongs to another client. If it holds a lock, it is asked to stop.
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/AskFirst'
        - name: reason
          in: query
          description: With `force`, why the session is closed. The default is the header Gavel-Reason.
          schema: {type: string, maxLength: 256}
        - $ref: '#/components/parameters/ForcedBy'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '202':
          description: The session was asked to stop, and still holds its locks.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Asked'}
        '204':
          description: The session was closed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/sessions/{id}/keepalive:
    parameters:
      - $ref: '#/components/parameters/SessionIdInPath'
    post:
      tags: [sessions]
      operationId: keepSessionAlive
      x-needs: Ownership of the session. An anonymous session can be renewed only by a caller that may create sessions.
      summary: Renew a session for a full TTL, counted from when the request was sent.
      description: >-
        The response lists the session's locks according to the responding member, which may lag. The list is
        omitted if that member does not know the session yet, or if the caller may not see all of it. A
        session that was asked to stop gets 404 with `asked_to_let_go`. Its client must stop its work, and
        should then close the session.
      responses:
        '200':
          description: Confirmed by the leader.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [id, ttl, expires_in, leader_start]
                properties:
                  id: {$ref: '#/components/schemas/SessionId'}
                  ttl: {$ref: '#/components/schemas/Duration'}
                  expires_in: {$ref: '#/components/schemas/Duration'}
                  leader_start: {$ref: '#/components/schemas/LeaderStart'}
                  held:
                    description: The locks that the session holds.
                    type: array
                    items:
                      type: object
                      required: [name, token]
                      properties:
                        name: {$ref: '#/components/schemas/Name'}
                        token: {$ref: '#/components/schemas/Token'}
                  held_count: {description: The number of locks held. Present with `held`., type: integer}
                  revision:
                    description: The revision at which `held` was read. Locks granted later are not listed.
                    allOf: [{$ref: '#/components/schemas/Revision'}]
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/sessions/{id}/end:
    parameters:
      - $ref: '#/components/parameters/SessionIdInPath'
    post:
      tags: [sessions]
      operationId: endSessionByPost
      x-needs: Ownership of the session, or administrator rights. An anonymous session requires permission for all its locks, waits and keys.
      summary: Close a session, like DELETE, for web pages that can send only a POST as they unload.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '202':
          description: The session belongs to another identity. It was asked to stop, and still holds its locks.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Asked'}
        '204':
          description: The session was closed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/locks:
    get:
      tags: [locks]
      operationId: listLocks
      x-needs: '`read` on some lock with the prefix.'
      summary: List locks that have holders, waiters or a recorded last release.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
        - $ref: '#/components/parameters/Prefix'
        - name: waited
          in: query
          description: List only locks that have waiters.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: One page in name order, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, locks]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  locks:
                    type: array
                    items:
                      type: object
                      required: [name, held, holders, holder_count, queue_length]
                      properties:
                        name: {$ref: '#/components/schemas/Name'}
                        held: {type: boolean}
                        limit: {$ref: '#/components/schemas/LockLimit'}
                        holders:
                          description: The first 16 holders, oldest first.
                          type: array
                          items: {$ref: '#/components/schemas/Holder'}
                        holder_count: {type: integer}
                        queue_length: {type: integer}
                        delay: {$ref: '#/components/schemas/LockDelay'}
                        waited_since: {description: When the first waiter joined the queue., type: string, format: date-time}
                  next_cursor: {$ref: '#/components/schemas/Cursor'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    post:
      tags: [locks]
      operationId: acquireLocks
      x-needs: '`acquire` on each lock.'
      summary: Acquire several locks atomically.
      description: >-
        All locks are granted at one revision with one fencing token. The request waits in the queue of every
        lock, and is granted when it is first in all queues and all locks are available. Later requests in
        those queues wait for it.
      parameters:
        - $ref: '#/components/parameters/QueueFor'
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcquireLocks'}
            example: {session: s123, locks: [{name: a}, {name: b, mode: shared}], wait: 30s}
      responses:
        '200':
          description: The session already holds these locks from one grant. The fencing token is unchanged.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeldTogether'}
        '201':
          description: Granted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeldTogether'}
        '202':
          description: '`Queue-For` has elapsed, and the new session is still in the queue. Acquire again in that session.'
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queued'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/LockNotGot'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/locks/{name}:
    parameters:
      - $ref: '#/components/parameters/LockName'
    put:
      tags: [locks]
      operationId: acquireLock
      x-needs: '`acquire` on the lock.'
      summary: Acquire a lock, optionally waiting in its queue.
      parameters:
        - name: wait
          in: query
          description: How long to wait for the lock, at most 10m. With 0, the default, the request does not queue.
          schema: {$ref: '#/components/schemas/Duration'}
        - name: ttl
          in: query
          description: >-
            Create a session with this TTL (1s to 24h) if the body names none. The TTL starts at the grant.
            The session is closed when the lock is released or the acquire fails.
          schema: {$ref: '#/components/schemas/Duration'}
        - name: leave_after
          in: query
          description: >-
            Leave the queue when no request for this wait has been open for this long (1s to 10m). By default
            an existing session stays queued until `wait` elapses. A session that `ttl` creates leaves as soon as
            its client disconnects, or after 10s if the request has an Idempotency-Key.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/QueueFor'
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcquireLock'}
            example: {session: s123}
      responses:
        '200':
          description: The session already holds the lock. The fencing token is unchanged.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Held'}
        '201':
          description: Granted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Held'}
        '202':
          description: '`Queue-For` has elapsed, and the new session is still in the queue. Acquire again in that session.'
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queued'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/LockNotGot'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [locks]
      operationId: releaseLock
      x-needs: Ownership of the session, or `acquire` on the lock for an anonymous session. With `force`, `break` on the lock.
      summary: Release a lock, leave its queue, or break it.
      parameters:
        - name: session
          in: query
          description: The session that holds or waits for the lock. One of `session`, `token` and `force` is required.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: token
          in: query
          description: The fencing token of the grant. Add `session` if several holders share it.
          schema: {$ref: '#/components/schemas/Token'}
        - name: exit_code
          in: query
          description: >-
            The result of a run: 0 if it succeeded. A run that ends without one is recorded as `interrupted`.
            Ignored if the hold is not a run. Cannot be combined with `force`.
          schema: {$ref: '#/components/schemas/ExitCode'}
        - name: started
          in: query
          description: >-
            With `false`, the job was never started: the run's record is removed, and the attempt does not count.
            Ignored if the hold is not a run. Cannot be combined with `exit_code` or `force`.
          schema: {type: boolean, default: true}
        - name: force
          in: query
          description: >-
            Break the lock: ask all holders to stop, or those that `session` and `token` select. With
            `ask_first=false`, this cancels a lock-delay if neither is given. From format level 9, the `token` of
            the last release cancels only the lock-delay.
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/AskFirst'
        - name: reason
          in: query
          description: >-
            The reason for a forced release. `force` requires it, here or in the header Gavel-Reason. It appears as
            `comment` in `last_release`.
          schema: {type: string, minLength: 1, maxLength: 256}
        - $ref: '#/components/parameters/ForcedBy'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The lock was released, or the session left the queue.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [revision]
                properties:
                  released: {type: boolean, const: true}
                  left_queue: {type: boolean, const: true}
                  revision: {$ref: '#/components/schemas/Revision'}
        '202':
          description: 'With `force`: the holders were asked to stop, and still hold the lock.'
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Asked'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    get:
      tags: [locks]
      operationId: explainLock
      x-needs: '`read` on the lock. With `token`, `acquire` is sufficient.'
      summary: Get a lock's holders, queue and last release, or check a fencing token.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - name: token
          in: query
          description: A fencing token to check. The response is 200 if it is current, and 409 `stale-token` otherwise.
          schema: {$ref: '#/components/schemas/Token'}
        - name: session
          in: query
          description: With `token`, also check that this session holds the lock.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: from_position
          in: query
          description: Without `token`, list the holders and the waiters from this position on. Positions shift as clients leave.
          schema: {type: integer, minimum: 1, default: 1}
        - name: limit
          in: query
          description: Without `token`, the maximum number of holders, and of waiters, in the response.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}
        - $ref: '#/components/parameters/SessionMatch'
      responses:
        '200':
          description: The lock. A lock that was never acquired is reported as free.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/Lock'
                  - $ref: '#/components/schemas/Held'
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/runs:
    get:
      tags: [locks]
      operationId: listJobs
      x-needs: '`read` on some lock with the prefix.'
      summary: List jobs, each with its latest run. A job is a lock that was acquired with `once` or `every`.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
        - $ref: '#/components/parameters/Prefix'
      responses:
        '200':
          description: One page in name order, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, items]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  items: {type: array, items: {$ref: '#/components/schemas/Job'}}
                  next_cursor: {$ref: '#/components/schemas/Cursor'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/runs/{name}:
    parameters:
      - $ref: '#/components/parameters/LockName'
    get:
      tags: [locks]
      operationId: getJob
      x-needs: '`read` on the lock.'
      summary: Get a job and the records of its runs.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - name: limit
          in: query
          description: The maximum number of runs in a page.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 20}
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: The job, with one page of `runs`.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Job'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [locks]
      operationId: forgetJob
      x-needs: '`break` on the lock.'
      summary: Forget a retired job and its runs.
      description: >-
        The job's metrics disappear, and each of its labels can run again. While the job is running, the response
        is 409 `lock-held`.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The job was removed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [forgotten, revision]
                properties:
                  forgotten: {type: boolean, const: true}
                  revision: {$ref: '#/components/schemas/Revision'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/lock-pause:
    delete:
      tags: [locks]
      operationId: resumeLocks
      x-needs: Administrator rights.
      summary: End the pause of locks after a restore or recovery.
      description: >-
        A recovered cluster grants no locks until the holders of the old cluster must have stopped. End the pause
        early only if you know that all of them have.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Locks are not paused.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [resumed, revision]
                properties:
                  resumed: {description: Whether locks were paused before this request., type: boolean}
                  revision: {$ref: '#/components/schemas/Revision'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/config:
    get:
      tags: [config]
      operationId: listKeys
      x-needs: '`read` on some key with the prefix, and `history` for a revision before `read` was granted.'
      summary: List keys and values, at the current or an earlier revision.
      description: >-
        All pages are read at the revision of the first page. If that revision is no longer in the key
        history, the next page fails with 410 `compacted`. A page at an earlier revision may have fewer keys
        than `limit`, or none, and still be followed by another page. With the header `Prefer: return=minimal`
        and without `delimiter`, an item has only `key`, `value`, `encoding`, `content_type`, `revision`, `version`
        and the fields of its TTL.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
        - $ref: '#/components/parameters/KeyPrefix'
        - name: keys_only
          in: query
          description: Omit the values.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/AtRevision'
        - $ref: '#/components/parameters/Values'
        - name: delimiter
          in: query
          description: >-
            List one level of the hierarchy. Keys with a further slash after the prefix are grouped in
            `folders`. Each page is then read at its own revision. Cannot be combined with `revision`.
          schema: {type: string, enum: [/]}
      responses:
        '200':
          description: One page, in key order.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, items]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  items:
                    type: array
                    items: {$ref: '#/components/schemas/Item'}
                  folders:
                    description: With `delimiter`, the prefixes one level down. They count towards `limit`, and a page has at most 256.
                    type: array
                    items:
                      type: object
                      required: [prefix]
                      properties:
                        prefix: {description: 'The prefix, including its trailing slash.', type: string}
                        keys: {description: 'The number of keys under the prefix, if the caller may read all of them.', type: integer}
                  next_cursor: {$ref: '#/components/schemas/Cursor'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/config/{key}:
    parameters:
      - $ref: '#/components/parameters/Key'
    get:
      tags: [config]
      operationId: getKey
      x-needs: '`read` on the key, and `history` for a revision before `read` was granted.'
      summary: Get a key's raw value, or a JSON document with its metadata.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - name: meta
          in: query
          description: Return a JSON document with the value and its metadata.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: wait
          in: query
          description: >-
            With If-None-Match, wait up to this long (at most 10m) for the key to change, or with `*` for it
            to be deleted. A timeout returns 304.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/AtRevision'
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: The value, with its stored Content-Type. With `meta`, an Item in JSON.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Content-Type-Options: {description: '`nosniff` for a raw value.', schema: {type: string}}
            Content-Security-Policy: {description: '`sandbox` for a raw value.', schema: {type: string}}
            ETag: {$ref: '#/components/headers/ETag'}
            Last-Modified: {$ref: '#/components/headers/LastModified'}
            Gavel-Create-Revision: {$ref: '#/components/headers/Number'}
            Gavel-Version: {$ref: '#/components/headers/Number'}
            Gavel-Author: {description: 'The author of the last change, if one was given.', schema: {type: string}}
            Gavel-Identity: {description: 'The identity that made the last change, unless it was anonymous.', schema: {type: string}}
            Gavel-Reason: {description: 'The reason for the last change, if one was given.', schema: {type: string}}
            Gavel-Session: {description: The session that owns an ephemeral key., schema: {$ref: '#/components/schemas/SessionId'}}
            Gavel-TTL: {description: The TTL of a key that expires., schema: {$ref: '#/components/schemas/Duration'}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            '*/*': {schema: {type: string, format: binary}}
        '304':
          description: The key is at a revision named in If-None-Match.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
            Last-Modified: {$ref: '#/components/headers/LastModified'}
            Gavel-Create-Revision: {$ref: '#/components/headers/Number'}
            Gavel-Version: {$ref: '#/components/headers/Number'}
            Gavel-Author: {description: 'The author of the last change, if one was given.', schema: {type: string}}
            Gavel-Identity: {description: 'The identity that made the last change, unless it was anonymous.', schema: {type: string}}
            Gavel-Reason: {description: 'The reason for the last change, if one was given.', schema: {type: string}}
            Gavel-Session: {description: The session that owns an ephemeral key., schema: {$ref: '#/components/schemas/SessionId'}}
            Gavel-TTL: {description: The TTL of a key that expires., schema: {$ref: '#/components/schemas/Duration'}}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [config]
      operationId: putKey
      x-needs: '`write` on the key, and `read` for a condition.'
      summary: Set a key's value. A value with a JSON content type must be valid JSON.
      parameters:
        - name: session
          in: query
          description: >-
            Make the key ephemeral, so that it is deleted with this session. A put without this parameter or `ttl`
            makes the key permanent. From format level 9, a put without a condition gets 409 `key-not-ephemeral`
            if the key exists and is permanent.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: ttl
          in: query
          description: >-
            Delete the key after this time (1s to 8784h, which is 366 days). Each put sets the TTL again. Cannot be
            combined with `session`, and needs format level 9.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfLocksHeld'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/KeepType'
      requestBody:
        required: true
        description: >-
          The value, up to 1 MiB. It is stored with its Content-Type, which may be any type, including
          `application/json`. With a missing type, `*/*` or `application/x-www-form-urlencoded`, an existing key
          keeps its type and the value must be valid for it. Without a type, a new key gets
          `application/octet-stream`, or under a schema YAML or TOML by its name, and else JSON. A
          Content-Encoding is rejected.
        content:
          # Text comes first and JSON is not listed, or generated clients would send a Blob as `{}`.
          text/plain; charset=utf-8: {schema: {type: string}}
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        '200':
          description: The key was updated.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WasPut'}
        '201':
          description: The key was created.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WasPut'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: deleteKey
      x-needs: '`write` on every key that the request could delete, and `read` for a condition.'
      summary: Delete a key, or with `recursive` a tree of keys.
      parameters:
        - name: recursive
          in: query
          description: >-
            Delete every key under a tree such as `app/`. That needs format level 9. Without the slash, the key
            `app` is deleted, too. Up to 10,000 keys are deleted at one revision, and more over several. Cannot
            be combined with If-Match or If-None-Match.
          schema: {type: boolean, default: false}
        - name: atomic
          in: query
          description: >-
            Fail with 409 `too-much-at-once` if a recursive delete needs more than one revision. Below format
            level 9, it always does.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: dry_run
          in: query
          description: Give the response of the real request, without deleting anything.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfLocksHeld'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      responses:
        '200':
          description: Deleted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [key, revision]
                properties:
                  key: {$ref: '#/components/schemas/KeyName'}
                  revision: {$ref: '#/components/schemas/Revision'}
                  dry_run: {type: boolean, const: true}
                  deleted: {description: The number of keys that a recursive delete removed., type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/history:
    get:
      tags: [config]
      operationId: getHistory
      x-needs: '`read` on the key, and `history` for a revision before `read` was granted.'
      summary: List a key's changes, newest first, or compare two of its revisions.
      parameters:
        - name: key
          in: query
          description: The key.
          required: true
          schema: {$ref: '#/components/schemas/KeyName'}
        - name: keys_only
          in: query
          description: Omit the values from the list.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: from
          in: query
          description: Compare the key at this revision with the key at `to`. The response is not paginated.
          schema: {$ref: '#/components/schemas/PointText'}
        - name: to
          in: query
          description: With `from`, the revision to compare with; the default is the current one. It may be lower than `from`.
          schema: {$ref: '#/components/schemas/PointText'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page of changes, or the difference.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: '#/components/schemas/KeyHistory'}
                  - {$ref: '#/components/schemas/KeyDifference'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: eraseHistory
      x-needs: Administrator rights.
      summary: Erase all previous values of a key.
      description: Afterwards, watches of the key cannot resume from a position before the last erased value.
      parameters:
        - name: key
          in: query
          description: The key whose history is erased.
          required: true
          schema: {$ref: '#/components/schemas/KeyName'}
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Erased.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PastErased'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/revision:
    get:
      tags: [config]
      operationId: getRevision
      x-needs: '`read` on the key or within the prefix, and `history` for a time before `read` was granted.'
      summary: Resolve a time, an age or a tag to a revision.
      description: >-
        A time that the history cannot resolve for certain gets 410 `compacted`. Times need format level 9.
      parameters:
        - name: at
          in: query
          description: The point to resolve.
          required: true
          schema: {$ref: '#/components/schemas/PointText'}
        - name: prefix
          in: query
          description: The prefix that the point is meant for. The default is all keys.
          schema: {type: string, maxLength: 2048}
        - name: key
          in: query
          description: The key that the point is meant for, in place of `prefix`.
          schema: {$ref: '#/components/schemas/KeyName'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ResolvedPoint'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/log:
    get:
      tags: [config]
      operationId: getLog
      x-needs: '`read` on the whole prefix. Without `history`, the log begins when `read` was granted.'
      summary: List the revisions that changed keys with a prefix, newest first.
      description: >-
        It needs format level 9. On later pages, the cursor takes the place of `since` and `until`.
      parameters:
        - $ref: '#/components/parameters/KeyPrefix'
        - name: since
          in: query
          description: List the changes after this point. It may be older than the history.
          schema: {$ref: '#/components/schemas/PointText'}
        - name: until
          in: query
          description: List the changes up to this point. The default is now.
          schema: {$ref: '#/components/schemas/PointText'}
        - name: identity
          in: query
          description: List only the changes by this identity.
          schema: {$ref: '#/components/schemas/IdentityName'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page of revisions.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Log'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/diff:
    get:
      tags: [config]
      operationId: getDiff
      x-needs: '`read` on the whole prefix, and `history` for a revision before `read` was granted.'
      summary: List the keys with a prefix that differ between two points.
      description: >-
        Keys differ in their bytes or their content type. Ephemeral keys are left out. On later pages, the
        cursor takes the place of `from` and `to`.
      parameters:
        - $ref: '#/components/parameters/KeyPrefix'
        - name: from
          in: query
          description: The first point.
          required: true
          schema: {$ref: '#/components/schemas/PointText'}
        - name: to
          in: query
          description: The second point, which may be the earlier one. The default is now.
          schema: {$ref: '#/components/schemas/PointText'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page of keys, by name.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PrefixDiff'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/deleted:
    get:
      tags: [config]
      operationId: listDeletedKeys
      x-needs: '`read` on the whole prefix. Without `history`, only deletions since `read` was granted are listed.'
      summary: List the deleted keys that the history remembers.
      description: >-
        To restore a key, roll it back to the revision before its deletion. Ephemeral keys and keys with a TTL are left out.
      parameters:
        - $ref: '#/components/parameters/KeyPrefix'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page of keys, by name.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeletedKeys'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/apply:
    post:
      tags: [config]
      operationId: applyTree
      x-needs: '`read` and `write` on the prefix.'
      summary: Write the differences between a tree of values and a prefix, at one revision.
      description: >-
        The tree may have 10,000 keys and 16 MiB of values, and the body 32 MiB. Every value must match its schema.
        The request is refused if one rollback could not undo it. This needs format level 9.
      parameters:
        - name: dry_run
          in: query
          description: Report the changes without making them, or fail as the real request would.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfLocksHeld'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Tree'}
            example: {prefix: app/, prune: true, keys: [{key: motd, value: Hello}]}
      responses:
        '200':
          description: The tree is applied. For a dry run, the changes that it would make.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TreeApplied'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/tags:
    get:
      tags: [config]
      operationId: listTags
      x-needs: '`read` on some keys. It lists the tags whose whole prefix the caller may read.'
      summary: List tags, newest revision first.
      parameters:
        - name: prefix
          in: query
          description: List only the tags that cover this prefix or lie below it.
          allowEmptyValue: true
          schema: {type: string, maxLength: 2048}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The tags.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TagList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/tags/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the tag.
        schema: {$ref: '#/components/schemas/TagName'}
    put:
      tags: [config]
      operationId: setTag
      x-needs: '`read` and `write` on the prefix.'
      summary: Name a state of a prefix, and keep its values.
      description: >-
        A tag keeps at most 10,000 keys and 16 MiB, which count against the quotas of their prefixes. This needs
        format level 9.
      parameters:
        - name: prefix
          in: query
          required: true
          description: The prefix that the tag belongs to.
          schema: {$ref: '#/components/schemas/TreeName'}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                revision:
                  description: The state to name. The default is the current one.
                  allOf: [{$ref: '#/components/schemas/Point'}]
                replace: {description: Move the tag if it exists., type: boolean, default: false}
      responses:
        '200':
          description: The tag.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Tag'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: removeTag
      x-needs: '`read` and `write` on the prefix.'
      summary: Delete a tag, and the values that it keeps.
      parameters:
        - name: prefix
          in: query
          required: true
          description: The prefix that the tag belongs to.
          schema: {$ref: '#/components/schemas/TreeName'}
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The tag is deleted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TagRemoved'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/rollback:
    post:
      tags: [config]
      operationId: rollBack
      x-needs: '`read`, `write` and `history` on all its keys.'
      summary: Atomically restore a key, or all keys with a prefix, to an earlier revision.
      parameters:
        - name: dry_run
          in: query
          description: Report the changes without making them, or fail as the real request would.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfLocksHeld'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RollBack'}
            example: {prefix: app/, to_revision: 30, reason: bad deploy}
      responses:
        '200':
          description: The rollback is complete. For a dry run, the changes that it would make.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RolledBack'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/batch:
    post:
      tags: [operations]
      operationId: batch
      x-needs: Nothing.
      summary: Send up to 256 independent requests at once.
      description: >-
        The body is a sequence of HTTP/1.1 requests for keys, transactions, locks and sessions. They run
        concurrently, in no order, with the credentials of the batch, and each needs its own permissions.
        They cannot wait. The response has one HTTP
        response for each of them, in the order of completion, whose `Gavel-Part` header is the request's index.
      requestBody:
        required: true
        content:
          application/http:
            schema: {type: string}
            example: "GET /v1/config/a HTTP/1.1\r\n\r\nGET /v1/config/b HTTP/1.1\r\n\r\n"
      responses:
        '200':
          description: The responses. Each is sent as soon as it is ready.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            X-Accel-Buffering: {description: '`no` if the responses are sent one after another.', schema: {type: string}}
          content:
            application/http:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/transactions:
    post:
      tags: [config]
      operationId: transact
      x-needs: The permissions for every condition and for every operation in both branches.
      summary: Atomically compare, put, delete and get keys.
      description: >-
        If all conditions in `if` hold, the operations in `then` are executed; otherwise those in `else`. The
        branch is applied completely, or not at all if an error is returned. Operations run in order, and a
        get sees earlier writes of its branch. The limit is 128 conditions and operations in total.
        A transaction without puts and deletes is a linearizable read: it has no revision of its own, and is
        evaluated again if it is repeated with the same Idempotency-Key.
      parameters:
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfLocksHeld'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/KeepType'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Transaction'}
            example: {if: [{key: a, exists: true}, {lock: deploy, token: 9}], then: [{put: {key: a, value: {n: 1}}}, {get: {key: c}}]}
      responses:
        '200':
          description: The `then` or the `else` branch was executed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Transacted'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/schemas:
    get:
      tags: [config]
      operationId: listSchemas
      x-needs: '`read` or `schema` on some key.'
      summary: List the schemas, without their contents.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The complete list, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, schemas]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  schemas:
                    type: array
                    items:
                      type: object
                      required: [prefix, revision, set_at, bytes]
                      properties:
                        prefix: {$ref: '#/components/schemas/RulePrefix'}
                        revision: {$ref: '#/components/schemas/Revision'}
                        set_at: {type: string, format: date-time}
                        bytes: {type: integer}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/schemas/{prefix}:
    parameters:
      - $ref: '#/components/parameters/RulePrefixInPath'
    get:
      tags: [config]
      operationId: getSchema
      x-needs: '`read` or `schema` on some key with the prefix.'
      summary: Get the schema of exactly this prefix.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The schema as it was set.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Last-Modified: {$ref: '#/components/headers/LastModified'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Content-Type-Options: {schema: {type: string, const: nosniff}}
            Content-Security-Policy: {schema: {type: string, const: sandbox}}
          content:
            application/schema+json: {schema: {}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [config]
      operationId: setSchema
      x-needs: '`schema` on the prefix, and `read` unless `force` is set.'
      summary: Set the schema for a prefix, provided that the existing values match it.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - name: check
          in: query
          description: Validate the existing values without setting the schema.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: force
          in: query
          description: Set the schema without validating the existing values.
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        description: A JSON Schema of a draft from 04 to 2020-12, at most 1 MiB.
        content:
          application/schema+json: {schema: {}}
      responses:
        '200':
          description: The schema was set. With `check`, the result of the validation.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/SchemaSet'
                  - $ref: '#/components/schemas/SchemaChecked'
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: removeSchema
      x-needs: '`schema` on the prefix.'
      summary: Delete the schema of a prefix.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The change was applied.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RuleSet'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/quotas:
    get:
      tags: [config]
      operationId: listQuotas
      x-needs: '`read` or `quota` on some key.'
      summary: List the quotas and their usage, starting with the cluster-wide quota.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The complete list, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, quotas]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [config]
      operationId: setQuota
      x-needs: '`quota` on all keys.'
      summary: Set or replace the cluster-wide quota.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QuotaBounds'}
      responses:
        '200':
          description: The change was applied.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RuleSet'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: removeQuota
      x-needs: '`quota` on all keys.'
      summary: Remove the cluster-wide quota. The built-in limits still apply.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The change was applied.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RuleSet'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/quotas/{prefix}:
    parameters:
      - $ref: '#/components/parameters/RulePrefixInPath'
    put:
      tags: [config]
      operationId: setQuotaOfPrefix
      x-needs: '`quota` on the prefix.'
      summary: Create or change the quota of a prefix.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QuotaBoundsOfPrefix'}
      responses:
        '200':
          description: The change was applied.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RuleSet'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [config]
      operationId: removeQuotaOfPrefix
      x-needs: '`quota` on the prefix.'
      summary: Delete the quota of a prefix.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The change was applied.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RuleSet'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/watch:
    get:
      tags: [watches]
      operationId: watch
      x-needs: '`read` on at least part of what is watched.'
      summary: Watch changes as Server-Sent Events, or long-poll for them with `wait`.
      description: >-
        At least one of `prefix`, `key`, `locks` and `members` is required; the first three may be repeated.
        The events are `put`, `delete`, `lock`, `member`, `bookmark`, `reset` and `access`. Only the last
        event of a revision has an `id`, which is the position to resume from. If the request has
        Known-Endpoints, the stream or long poll also ends when the members' addresses change.
      parameters:
        - $ref: '#/components/parameters/WatchedPrefixes'
        - $ref: '#/components/parameters/WatchedKeys'
        - $ref: '#/components/parameters/WatchedLocks'
        - $ref: '#/components/parameters/WatchedMembers'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Snapshot'
        - name: wait
          in: query
          description: Return one JSON document as soon as there are events, or after this time (at most 10m).
          schema: {$ref: '#/components/schemas/Duration'}
        - name: consistency
          in: query
          description: >-
            By default, a member that has had no leader for 3s closes the stream, and responds to long polls and
            new streams with 503 `no-leader`. With `stale`, it keeps serving them. With `linearizable`, a long
            poll's response without `more` covers every write that was completed before the request, and a stream
            has a bookmark with `confirmed_ms` every 1.5s.
          schema: {type: string, enum: [linearizable, stale]}
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/Heartbeat'
      responses:
        '200':
          description: The stream, or the events after `since`.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {description: '`no-store` for a stream.', schema: {type: string}}
            X-Accel-Buffering: {description: '`no` for a stream.', schema: {type: string}}
          content:
            application/json:
              schema:
                type: object
                required: [events, since, position]
                properties:
                  events:
                    type: array
                    items: {$ref: '#/components/schemas/Event'}
                  since: {$ref: '#/components/schemas/Revision'}
                  position:
                    description: The revision and the id of the cluster's history. Pass it as `since` in the next request.
                    allOf: [{$ref: '#/components/schemas/Position'}]
                  more:
                    description: Present if the response is full, and the member has changes after `position`.
                    type: boolean
            text/event-stream:
              schema:
                description: Each event is a StreamEvent.
                type: string
                contentSchema: {$ref: '#/components/schemas/StreamEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    post:
      tags: [watches]
      operationId: watchMany
      x-needs: '`read` on at least part of what is watched.'
      summary: Watch more prefixes and keys than fit into a URL.
      description: This is the stream of `GET /v1/watch`. It changes nothing.
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Snapshot'
        - name: consistency
          in: query
          description: >-
            With `linearizable`, the stream has a bookmark with `confirmed_ms` every 1.5s. With `stale`, it stays
            open while the member has no leader.
          schema: {type: string, enum: [linearizable, stale]}
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/Heartbeat'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: At least one prefix or key is required.
              type: object
              additionalProperties: false
              properties:
                prefixes: {description: Watch all keys that start with one of these., type: array, maxItems: 10000, items: {type: string}}
                keys: {description: Watch these keys., type: array, maxItems: 10000, items: {$ref: '#/components/schemas/KeyName'}}
            example: {prefixes: [app/, db/], keys: [leader]}
      responses:
        '200':
          description: The stream.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {description: '`no-store`.', schema: {type: string}}
            X-Accel-Buffering: {description: '`no`.', schema: {type: string}}
          content:
            text/event-stream:
              schema:
                description: Each event is a StreamEvent.
                type: string
                contentSchema: {$ref: '#/components/schemas/StreamEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/events:
    get:
      tags: [watches]
      operationId: streamEvents
      x-needs: '`read` on at least part of what is watched.'
      summary: Watch changes as unnamed events, for generated clients and `EventSource.onmessage`.
      description: >-
        This is the stream of `/v1/watch`, but the type of each event is in the `event` field of its data. The
        stream starts with `retry: 500`. At least one of `prefix`, `key`, `locks` and `members` is required.
      parameters:
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/WatchedPrefixes'
        - $ref: '#/components/parameters/WatchedKeys'
        - $ref: '#/components/parameters/WatchedLocks'
        - $ref: '#/components/parameters/WatchedMembers'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Snapshot'
        - name: consistency
          in: query
          description: >-
            By default, a member that has had no leader for 3s closes the stream, and sends only `retry: 1000` on a
            new one. With `stale`, it keeps serving them.
          schema: {type: string, enum: [stale]}
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/Heartbeat'
      responses:
        '200':
          description: The stream.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {description: Always `no-store`., schema: {type: string}}
            X-Accel-Buffering: {description: Always `no`., schema: {type: string}}
          content:
            text/event-stream:
              schema: {$ref: '#/components/schemas/StreamEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/pulse:
    get:
      tags: [watches]
      operationId: getPulse
      x-needs: Any `read` permission. `health` requires `read` on members, and `changed` covers only what the caller may read.
      summary: Stream change notifications, cluster health and session TTLs as Server-Sent Events.
      description: >-
        This stream is for user interfaces. The events are `beat`, `changed`, `health`, `leases` and `access`.
        They have no `id`, and the stream cannot be resumed. The first `changed` is sent immediately; a client
        that reads after receiving it is notified of later changes.
      parameters:
        - name: prefix
          in: query
          description: Keys with this prefix. An empty prefix matches all keys.
          schema: {type: array, items: {type: string}}
          explode: true
        - name: key
          in: query
          description: A single key.
          schema: {type: array, items: {$ref: '#/components/schemas/KeyName'}}
          explode: true
        - name: locks
          in: query
          description: Locks with this prefix. An empty prefix matches all locks.
          schema: {type: array, items: {type: string}}
          explode: true
        - name: lock
          in: query
          description: A single lock, and the remaining TTLs of its first 16 holders.
          schema: {$ref: '#/components/schemas/Name'}
        - name: session
          in: query
          description: A single session, with its locks, waits and remaining TTL.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: members
          in: query
          description: Membership changes and `health` events.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: The stream.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Accel-Buffering: {description: Always `no`., schema: {type: string}}
          content:
            text/event-stream:
              schema:
                description: Each event is a PulseEvent.
                type: string
                contentSchema: {$ref: '#/components/schemas/PulseEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/changes:
    get:
      tags: [watches]
      operationId: listLatestChanges
      x-needs: Any `read` permission.
      summary: List recent key changes, membership changes and lost or broken locks, without values.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
      responses:
        '200':
          description: The changes, newest first, as far back as the watch history reaches.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, oldest_revision, events]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  oldest_revision:
                    description: No change that the caller may read is missing above this revision.
                    allOf: [{$ref: '#/components/schemas/Revision'}]
                  events:
                    type: array
                    items: {$ref: '#/components/schemas/LatestChange'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/members:
    get:
      tags: [members]
      operationId: listMembers
      x-needs: '`read` on members.'
      summary: List the members, as seen by this member.
      responses:
        '200':
          description: The members of the current epoch and of pending epochs.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [epoch, alpha, leader_id, members, pending]
                properties:
                  epoch: {type: integer}
                  alpha: {type: integer}
                  member_id: {description: The responding member., type: integer}
                  leader_id: {description: 'The leader, or 0 if none is known.', type: integer}
                  members:
                    type: array
                    items: {$ref: '#/components/schemas/Member'}
                  pending:
                    description: Member sets that are committed but not yet in effect, in order.
                    type: array
                    items:
                      type: object
                      required: [epoch, from_slot, voters, learners]
                      properties:
                        epoch: {type: integer}
                        from_slot: {$ref: '#/components/schemas/Slot'}
                        voters: {type: array, items: {$ref: '#/components/schemas/MemberId'}}
                        learners: {type: array, items: {$ref: '#/components/schemas/MemberId'}}
                  removed:
                    description: The last 64 removed members, oldest first.
                    type: array
                    items: {$ref: '#/components/schemas/MemberMention'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    post:
      tags: [members]
      operationId: addMember
      x-needs: '`write` on members, or a join token.'
      summary: Add a member. A new voter starts as a learner and is promoted when it has caught up.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - name: Gavel-Levels
          in: header
          description: The format levels that the joining member supports. The default is level 1 only.
          schema: {type: string, pattern: '^[1-9][0-9]{0,4}-[1-9][0-9]{0,4}$'}
          example: 1-4
        - name: Prefer
          in: header
          description: With `registered-role`, a joining member keeps the role with which it was added. Other values are ignored.
          schema: {type: string}
          example: registered-role
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AddMember'}
            example: {name: n4, peer_address: 'db4:7500', role: voter}
      responses:
        '200':
          description: The plan of a dry run.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberPlan'}
        '202':
          description: The addition is committed, and the member can join.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Location: {required: true, schema: {type: string}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberAdded'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [members]
      operationId: replaceVoters
      x-needs: '`write` on members.'
      summary: Replace the set of voters. Voters that are not listed are removed; learners remain.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [voters]
              properties:
                voters:
                  type: array
                  minItems: 1
                  maxItems: 32
                  uniqueItems: true
                  items: {$ref: '#/components/schemas/MemberId'}
            example: {voters: [1, 2, 4]}
      responses:
        '200':
          description: The new member set is in effect. For a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: The change is committed, but the new voters still depend on the old ones.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MembersChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/members/{id}:
    parameters:
      - $ref: '#/components/parameters/MemberIdInPath'
    get:
      tags: [members]
      operationId: getMember
      x-needs: '`read` on members.'
      summary: Get a member, as seen by this member.
      responses:
        '200':
          description: The member.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Member'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [members]
      operationId: updateMember
      x-needs: '`write` on members.'
      summary: Change a member's recorded peer address.
      description: The change takes effect immediately and creates no new epoch.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [peer_address]
              properties:
                peer_address: {description: 'The HOST:PORT at which the other members reach this member.', type: string, maxLength: 256}
            example: {peer_address: 'db2:7500'}
      responses:
        '200':
          description: The address was recorded. For a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: The address was recorded, but an earlier change of voters is not complete yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MembersChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [members]
      operationId: removeMember
      x-needs: '`write` on members.'
      summary: Remove a member. Its id is never reused.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new member set is in effect. For a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: The change is committed, but the new voters still depend on the old ones.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MembersChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/upgrade:
    post:
      tags: [members]
      operationId: upgrade
      x-needs: '`write` on members.'
      summary: Finalise an upgrade by raising the cluster to this member's newest format level.
      description: >-
        Afterwards no member can be rolled back to an older version. Every member must support the level and
        be reachable after the request arrives; otherwise the response is 409 `upgrade-blocked` with
        `obstacles`. The request is safe to retry. After 504 `outcome-unknown`, the upgrade continues
        automatically once one member has marked its data directory.
      parameters:
        - $ref: '#/components/parameters/DryRun'
      responses:
        '200':
          description: The cluster is at the new level. For a dry run, the upgrade is possible.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [from_level, format_level, dry_run]
                properties:
                  from_level: {description: The format level before the request., type: integer}
                  format_level: {type: integer}
                  dry_run: {type: boolean}
              example: {from_level: 1, format_level: 2, dry_run: false}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/leader:
    post:
      tags: [members]
      operationId: handLeadershipOver
      x-needs: '`write` on members.'
      summary: Transfer leadership to another voter.
      description: >-
        The response is sent when the new leader has taken over. By default the leader chooses the most
        up-to-date other voter. The request is safe to retry if it has `member_id`, which names the new
        leader, or `instead_of`, which names a member that must not be the leader.
      parameters:
        - $ref: '#/components/parameters/Force'
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                member_id: {$ref: '#/components/schemas/MemberId'}
                instead_of: {$ref: '#/components/schemas/MemberId'}
              maxProperties: 1
            example: {member_id: 2}
      responses:
        '200':
          description: The member is the leader.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema:
                type: object
                required: [leader_id, ballot]
                properties:
                  leader_id: {$ref: '#/components/schemas/MemberId'}
                  ballot: {type: integer, format: int64}
              example: {leader_id: 2, ballot: 196610}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/members/{id}/promote:
    parameters:
      - $ref: '#/components/parameters/MemberIdInPath'
    post:
      tags: [members]
      operationId: promoteMember
      x-needs: '`write` on members.'
      summary: Promote a learner to a voter.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new member set is in effect. For a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: The change is committed, but the new voters still depend on the old ones.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MembersChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/members/{id}/demote:
    parameters:
      - $ref: '#/components/parameters/MemberIdInPath'
    post:
      tags: [members]
      operationId: demoteMember
      x-needs: '`write` on members.'
      summary: Demote a voter to a learner, or cancel a learner's pending promotion.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new member set is in effect. For a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: The change is committed, but the new voters still depend on the old ones.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MembersChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access:
    get:
      tags: [access]
      operationId: getAccess
      x-needs: 'Nothing.'
      summary: Get the state of access control and the caller's identity.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The state at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Access'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/enable:
    post:
      tags: [access]
      operationId: enableAccess
      x-needs: Administrator rights over the Unix socket. Once access control is enabled, any administrator.
      summary: Enable access control permanently. Anonymous clients keep all their permissions.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Access control is enabled.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessEnabled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/can:
    get:
      tags: [access]
      operationId: explainAccess
      x-needs: Administrator rights, unless the caller checks its own permissions.
      summary: Check whether an identity has a permission, and which rule grants it.
      parameters:
        - name: identity
          in: query
          description: The identity to check. The default is the caller.
          schema: {$ref: '#/components/schemas/IdentityName'}
        - name: realm
          in: query
          description: The type of resource.
          required: true
          schema: {type: string, enum: [config, locks, members]}
        - name: verb
          in: query
          description: A verb of that realm.
          required: true
          schema: {$ref: '#/components/schemas/Verb'}
        - name: name
          in: query
          description: >-
            A key name, or a lock name of up to 400 bytes. An empty name, or one with a trailing slash, means all
            names under it.
          schema: {type: string, maxLength: 2048}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The result of the check.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Verdict'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/policies:
    get:
      tags: [access]
      operationId: listPolicies
      x-needs: Administrator rights.
      summary: List the policies, by name.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PolicyList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/policies/{name}:
    parameters:
      - $ref: '#/components/parameters/AccessNameInPath'
    get:
      tags: [access]
      operationId: getPolicy
      x-needs: Administrator rights.
      summary: Read a policy.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The policy.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Policy'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [access]
      operationId: setPolicy
      x-needs: Administrator rights.
      summary: Create or update a policy.
      description: >-
        An omitted field keeps its value, unless the body has `revision`, as a complete document from a GET does.
        A body without fields changes nothing and gets 400. A request that
        grants nothing or has `now` gets 404 for an unknown name, unless it has `If-None-Match: *`. A request that
        omits a field gets 412 if another change overtakes it.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PolicyToSet'}
            example: {rules: [{config: app/, allow: [read, write]}, {members: read}]}
      responses:
        '200':
          description: Updated.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '201':
          description: Created.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [access]
      operationId: removePolicy
      x-needs: Administrator rights.
      summary: Delete a policy that no identity uses.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: Removed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/identities:
    get:
      tags: [access]
      operationId: listIdentities
      x-needs: Administrator rights.
      summary: List the identities, by name.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IdentityList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/identities/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the identity. That of a person cannot be set.
        schema: {$ref: '#/components/schemas/IdentityName'}
    get:
      tags: [access]
      operationId: getIdentity
      x-needs: Administrator rights.
      summary: Read an identity.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The identity.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [access]
      operationId: setIdentity
      x-needs: Administrator rights.
      summary: Create or update an identity.
      description: >-
        An omitted field keeps its value, unless the body has `revision`, as a complete document from a GET does.
        A body without fields changes nothing and gets 400. A request that
        grants nothing or has `now` gets 404 for an unknown name, unless it has `If-None-Match: *`. A request that
        omits a field gets 412 if another change overtakes it.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/IdentityToSet'}
            example: {policies: [deployers], certificates: ['cn:web'], limits: {sessions: 100}}
      responses:
        '200':
          description: Updated.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '201':
          description: Created.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [access]
      operationId: removeIdentity
      x-needs: Administrator rights.
      summary: Delete an identity and its access tokens.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: Removed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/tokens:
    get:
      tags: [access]
      operationId: listTokens
      x-needs: Administrator rights, unless the caller lists its own tokens.
      summary: List access tokens and join tokens, by id.
      description: >-
        A caller that is no administrator sees the tokens of its identity. If it has signed in with a JWT, it sees
        only those of the same issuer and subject.
      parameters:
        - name: identity
          in: query
          description: List only the access tokens of this identity.
          schema: {$ref: '#/components/schemas/IdentityName'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    post:
      tags: [access]
      operationId: createToken
      x-needs: Administrator rights.
      summary: Create an access token.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TokenToMake'}
            example: {identity: web, ttl: 720h}
      responses:
        '201':
          description: Created. Only this response contains the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '200':
          description: The response to a retry with the same Idempotency-Key. It omits the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/tokens/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The token's id.
        schema: {$ref: '#/components/schemas/TokenId'}
    delete:
      tags: [access]
      operationId: revokeToken
      x-needs: Administrator rights, unless the caller revokes one of its own tokens.
      summary: Revoke an access token or a join token.
      description: >-
        From format level 9, a caller that is no administrator can revoke the tokens that it can list. Any other
        token gets 404, and so does a retry of a request that has succeeded.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Revoked.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/invitations:
    post:
      tags: [access]
      operationId: inviteMember
      x-needs: '`write` on members.'
      summary: Create a join token, valid for one hour, one member name and one data directory.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Invitation'}
            example: {name: n4}
      responses:
        '201':
          description: Created. Only this response contains the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '200':
          description: The response to a retry with the same Idempotency-Key. It omits the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/rotate:
    post:
      tags: [access]
      operationId: rotateToken
      x-needs: 'Nothing.'
      summary: Replace the access token that the request presents.
      description: >-
        The successor has the same identity, note and expiry time. The presented token expires after the grace
        period. Rotating it again during that period replaces the successor. Join tokens and tokens from a
        sign-in cannot be rotated.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Rotation'}
            example: {grace: 10m}
      responses:
        '201':
          description: Created. Only this response contains the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '200':
          description: The response to a retry with the same Idempotency-Key. It omits the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/sign-in:
    post:
      tags: [access]
      operationId: signIn
      x-needs: 'Nothing.'
      summary: Exchange a JWT for a short-lived access token.
      description: >-
        The request is safe to repeat: the same JWT gets the same access token while more than half of that
        token's lifetime is left. A JWT that is not accepted gets 401 `invalid-jwt`. A sign-in is a renewal if its
        JWT already has a valid access token, or if Authorization has one of the same identity and issuer; any other
        Authorization is ignored. From format level 9, renewals may reach four times the limits on tokens.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SignIn'}
            example: {jwt: HEADER.CLAIMS.SIGNATURE}
      responses:
        '200':
          description: The access token.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SignedIn'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/issuers:
    get:
      tags: [access]
      operationId: listIssuers
      x-needs: Administrator rights.
      summary: List the issuers of JWTs, by name.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IssuerList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/issuers/{name}:
    parameters:
      - $ref: '#/components/parameters/AccessNameInPath'
    get:
      tags: [access]
      operationId: getIssuer
      x-needs: Administrator rights.
      summary: Read an issuer.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The issuer.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Issuer'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    put:
      tags: [access]
      operationId: setIssuer
      x-needs: Administrator rights.
      summary: Create or replace an issuer.
      description: >-
        Replacing the keys or adding rules keeps the issued access tokens. Removing or changing a rule, `issuer`
        or `audience` revokes them. Settings that can never match get 400, as do a rule for an identity that does
        not exist, a rule that admits every user of a public platform, and a `keys_url` that does not work.
        If `token_ttl` or `rules` is omitted, it keeps its value, unless the body has `revision`, as a complete document from a GET does.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/IssuerToSet'}
            example:
              issuer: https://ci.example
              audience: gavel
              keys: {keys: [{kty: OKP, crv: Ed25519, x: 11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo}]}
              rules: [{claims: {sub: 'repo:web:*'}, identity: web}]
      responses:
        '200':
          description: Replaced.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '201':
          description: Created.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        '507': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [access]
      operationId: removeIssuer
      x-needs: Administrator rights.
      summary: Delete an issuer and revoke the access tokens that were issued for its JWTs.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/AskFirstOfAccess'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: Removed.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '412': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/status:
    get:
      tags: [operations]
      operationId: getStatus
      x-needs: '`read` on members.'
      summary: Get this member's status.
      responses:
        '200':
          description: The status.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/health:
    get:
      tags: [operations]
      operationId: getHealth
      x-needs: '`read` on members.'
      summary: Get the cluster's health, with problems and advice, as seen by this member.
      responses:
        '200':
          description: The health report. The status is 200 even if it lists problems.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/backup:
    get:
      tags: [operations]
      operationId: getBackup
      x-needs: '`backup`.'
      summary: Download a consistent backup of the whole state.
      description: |
        The member writes its state to disk and streams it from there, so the backup contains every write
        acknowledged before the request. The client has ten minutes to read each chunk, and the connection
        closes at the end. With `consistency=stale` the backup has this member's current state and needs no
        leader. A member serves two backups at a time; a third gets 503 `overloaded`.

        The file starts with the line `gavel-backup 1`, followed by frames. A frame has the length and the
        CRC-32C of its payload (32 bits each, little-endian), then the payload, whose first byte is its type.
        The last frame (`E`) contains the number of other frames and their digest. A file without it is
        incomplete. The response uses chunked transfer coding, so HTTP clients report a cut download as an
        error. An HTTP/1.0 request gets 400, unless it comes from `gavel backup`, which verifies the digest.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The backup. `Gavel-Revision` is the revision of its state.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Accel-Buffering: {description: Always `no`., schema: {type: string}}
            Transfer-Encoding: {description: Always `chunked`., schema: {type: string}}
          content:
            application/vnd.gavel.backup: {schema: {type: string, contentMediaType: application/vnd.gavel.backup}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/backup/confirm:
    post:
      tags: [operations]
      operationId: confirmBackup
      x-needs: '`backup`.'
      summary: Report that a backup is safely stored.
      description: >-
        Sets `gavel_last_backup_timestamp_seconds` on this member. A download alone does not.
      responses:
        '204':
          description: The time was recorded.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /livez:
    get:
      tags: [operations]
      operationId: getLivez
      x-needs: 'Nothing. With `verbose`, `read` on members.'
      summary: Check that the member is responsive (liveness probe).
      parameters:
        - $ref: '#/components/parameters/Verbose'
      responses:
        '200':
          description: Alive.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {text/plain: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /readyz:
    get:
      tags: [operations]
      operationId: getReadyz
      x-needs: 'Nothing. With `verbose`, `read` on members.'
      summary: Check that the member can serve requests (readiness probe).
      parameters:
        - $ref: '#/components/parameters/Verbose'
      responses:
        '200':
          description: Ready.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {text/plain: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /metrics:
    get:
      tags: [operations]
      operationId: getMetrics
      x-needs: '`read` on members.'
      summary: Get metrics in the Prometheus text format.
      responses:
        '200':
          description: The metrics.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
          content: {text/plain: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /openapi.yaml:
    get:
      tags: [operations]
      operationId: getOpenApiYaml
      x-needs: 'Nothing.'
      summary: Get this document as YAML.
      security: []
      responses:
        '200':
          description: The document.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {application/yaml: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /openapi.json:
    get:
      tags: [operations]
      operationId: getOpenApiJson
      x-needs: 'Nothing.'
      summary: Get this document as JSON.
      security: []
      responses:
        '200':
          description: The document.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {application/json: {schema: {type: object, additionalProperties: true}}}
        '400': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /:
    get:
      tags: [operations]
      operationId: getPage
      x-needs: 'Nothing.'
      summary: Get the web UI.
      security: []
      responses:
        '200':
          description: The HTML page of the web UI.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            Content-Security-Policy: {schema: {type: string}}
            X-Content-Type-Options: {schema: {type: string}}
          content: {text/html: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /page/{file}:
    get:
      tags: [operations]
      operationId: getPageFile
      x-needs: 'Nothing.'
      summary: Get a file of the web UI. File names may change in any release.
      security: []
      parameters:
        - name: file
          in: path
          required: true
          description: The file name.
          schema: {type: string, minLength: 1, examples: [gavel.css, main.js]}
          example: gavel.css
      responses:
        '200':
          description: The file.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
            Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            Content-Security-Policy: {schema: {type: string}}
            X-Content-Type-Options: {schema: {type: string}}
          content:
            text/css: {schema: {type: string}}
            text/html: {schema: {type: string}}
            text/javascript: {schema: {type: string}}
        '400': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      bearerFormat: gavel_ID_SECRET
      description: >-
        An access token. It takes precedence over a client certificate and the Unix socket. A caller without
        credentials is `anonymous`.
    certificate:
      type: mutualTLS
      description: >-
        A client certificate. It authenticates the identity that lists its URI, its DNS name or its common
        name, in that order.

  parameters:
    AccessNameInPath:
      name: name
      in: path
      required: true
      description: The name of the policy or issuer.
      schema: {$ref: '#/components/schemas/AccessName'}
    Now:
      name: now
      in: query
      description: >-
        A change always revokes the sessions of a deleted identity, and those that lose a permission they use.
        With `now`, it also revokes such sessions of `anonymous`, and all sessions of an identity that loses an
        access token or a certificate.
      schema: {type: boolean}
    AskFirstOfAccess:
      name: ask_first
      in: query
      description: >-
        In a change of access control: a revoked session that holds a lock is asked to stop, and any other is
        closed. `false` implies `now`, and closes all of them at once, while their work may still run.
      allowEmptyValue: true
      schema: {type: boolean, default: true}
    AskFirst:
      name: ask_first
      in: query
      description: >-
        With `force`: the holder is asked to stop, and keeps its locks until it releases them or expires. With
        `false`, they pass on at once, while its work may still run. The default is `true` with `force`.
      allowEmptyValue: true
      schema: {type: boolean}
    ForcedBy:
      name: author
      in: query
      description: With `force`, who makes the request. It is not verified. The default is the header Gavel-Author.
      schema: {type: string, maxLength: 256}
    SessionIdInPath:
      name: id
      in: path
      required: true
      description: The session id.
      schema: {$ref: '#/components/schemas/SessionId'}
    LockName:
      name: name
      in: path
      required: true
      description: The name. It is the rest of the path, including slashes.
      schema: {$ref: '#/components/schemas/Name'}
    Key:
      name: key
      in: path
      required: true
      description: The name. It is the rest of the path, including slashes.
      schema: {$ref: '#/components/schemas/KeyName'}
    RulePrefixInPath:
      name: prefix
      in: path
      required: true
      description: >-
        The key prefix. It is the rest of the path, including slashes. It is matched byte by byte and need not
        end at a slash.
      schema: {$ref: '#/components/schemas/RulePrefix'}
    Consistency:
      name: consistency
      in: query
      description: With `stale`, the member responds immediately from its local state.
      schema: {type: string, enum: [linearizable, stale], default: linearizable}
    MinRevision:
      name: min_revision
      in: query
      description: Wait until this member has applied this revision. Use it to read your own writes on any member.
      schema: {$ref: '#/components/schemas/Revision'}
    Limit:
      name: limit
      in: query
      description: The maximum number of entries in a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    SessionMatch:
      name: match
      in: query
      description: >-
        List only the sessions whose name contains this text, or whose ID it is. The case of ASCII letters is ignored.
        One request examines at most 10,000 entries of a list, so a page may be empty although another one follows.
      schema: {type: string, maxLength: 256}
    CursorInQuery:
      name: cursor
      in: query
      description: The opaque `next_cursor` from the previous page of the same list.
      schema: {$ref: '#/components/schemas/Cursor'}
    Prefix:
      name: prefix
      in: query
      description: List only names with this prefix.
      schema: {type: string, maxLength: 400, default: ''}
    KeyPrefix:
      name: prefix
      in: query
      description: List only keys with this prefix. One that no name can have, such as `/app/`, gets 400.
      schema: {type: string, maxLength: 2048, default: ''}
    Verbose:
      name: verbose
      in: query
      description: List the individual checks.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    MemberIdInPath:
      name: id
      in: path
      required: true
      description: The member id.
      schema: {$ref: '#/components/schemas/MemberId'}
    DryRun:
      name: dry_run
      in: query
      description: Report the effect of the change, as seen by this member, without making it.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    Force:
      name: force
      in: query
      description: Make the change even if it is unsafe.
      schema: {type: boolean, default: false}
    BasedOn:
      name: epoch
      in: query
      description: Make the change only if this is the newest epoch, including pending ones; otherwise 409 `epoch-mismatch`.
      schema: {type: integer, minimum: 1}
    QueueFor:
      name: Queue-For
      in: header
      description: >-
        For an acquire with `ttl` and without `wait`: join the queue, and return 202 with the session if there is
        no grant within this time, or 500ms if that is shorter. `leave_after` defaults to 2s. The header is ignored
        on other acquires, below format level 9, at a limit on waiters, and under admission control.
      schema: {$ref: '#/components/schemas/Duration'}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        Makes the write safe to retry: a retry with the same key gets the first outcome. A retry does not
        report a lock, ephemeral key or session as live if it no longer exists.

        A **plain key** is any text without the exact form below. It is kept for at least ten minutes, in a table that all clients share.

        A **sequenced key** has the form `gavel-seq.CLIENT.SEQUENCE.REVISION`. The cluster keeps
        one record for each client instead of one for each write, and never rejects such a key for lack of space.
        Send the same key with every attempt of one write.

        - `CLIENT` is a random id of 16 to 64 letters, digits, `-` or `_`. One id has one write open at a time.
          Use several ids for concurrent writes.
        - `SEQUENCE` starts at 1 and is higher for each new write. It acknowledges all lower numbers. Once its
          outcome is recorded, they are never executed.
        - `REVISION` is the highest `Gavel-Revision` received before the write's first attempt, or 0.
        - An optional `.NONCE` follows: 1 to 32 such characters, random for each write. It protects clones of a
          process, which share their ids. The second clone gets 422 `idempotency-key-reused`, and must take a new id.

        422 `idempotency-key-expired` means that the cluster cannot tell whether this write was executed, and did not
        execute this attempt. Use that response's `Gavel-Revision` from then on. If the first attempt was sent less than half of
        `retained_ms` ago, the write was not executed: send it again with the next `SEQUENCE`. This can happen to
        the first write of a new client. Otherwise the outcome is unknown.
      schema: {type: string, pattern: '^[!-~]{1,255}$'}
    AtRevision:
      name: revision
      in: query
      description: >-
        Read at this revision, time or tag. The result is exact, or the request fails with 410 `compacted` or 409
        `future-revision`. In a list, a number must match the cursor's revision. For a single key it cannot be
        combined with `wait`.
      schema: {$ref: '#/components/schemas/PointText'}
    Values:
      name: values
      in: query
      description: >-
        Encode every value in base64, whatever its content type, so that its exact bytes are preserved.
      schema: {type: string, enum: [base64]}
    Author:
      name: Gavel-Author
      in: header
      description: The author of the change, in UTF-8 without control characters. It is not verified.
      schema: {type: string, maxLength: 256}
    Reason:
      name: Gavel-Reason
      in: header
      description: The reason for the change, in UTF-8 without control characters.
      schema: {type: string, maxLength: 256}
    MemberAuthor:
      name: Gavel-Author
      in: header
      description: >-
        The author of the membership change. It is ignored if the author or the
        reason would be invalid for a key.
      schema: {type: string}

    MemberReason:
      name: Gavel-Reason
      in: header
      description: The reason for the membership change. It is ignored in the same cases as the author.
      schema: {type: string}

    GavelLock:
      name: Gavel-Lock
      in: header
      description: >-
        `NAME;token=N`, with the lock name percent-encoded. The write succeeds only if the lock is held with
        that fencing token when the write is executed; otherwise 409 `stale-token`. Holders of a shared lock
        can have the same fencing token, so append `;session=S` to require a specific holder.
      schema: {type: string, pattern: '^([-A-Za-z0-9._~/!$&''()*+=:@]|%[0-9A-Fa-f]{2})+;[ \t]*(token=(0|[1-9][0-9]{0,15})([ \t]*;[ \t]*session=s[1-9][0-9]{0,15})?|session=s[1-9][0-9]{0,15}[ \t]*;[ \t]*token=(0|[1-9][0-9]{0,15}))[ \t]*$', examples: ['deploy/web;token=17', 'deploy/web;token=17;session=s12']}
    KeepType:
      name: Keep-Type
      in: header
      description: >-
        With `true`, the given content type applies only to a new key, and an existing key keeps its own. A
        transaction may list one value for each put, first those of `then`. It is ignored below format level 9.
      schema: {type: string, pattern: '^(true|false)(, *(true|false))*$'}
    IfLocksHeld:
      name: If-Locks-Held
      in: header
      description: >-
        Requires Gavel-Lock. The holder must still hold at least this many locks under that fencing token;
        otherwise 409 `stale-token`. It is ignored below format level 9.
      schema: {type: integer, minimum: 1}
    IfMatch:
      name: If-Match
      in: header
      description: Entity tags (RFC 9110), or `*` for any revision. A write with `*` here and revisions in If-None-Match gets 400.
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: Entity tags (RFC 9110), or `*` to require that the key does not exist.
      schema: {type: string}
    WatchedPrefixes:
      name: prefix
      in: query
      description: Keys with this prefix. An empty prefix matches all keys.
      schema: {type: array, items: {type: string}}
      explode: true
    WatchedKeys:
      name: key
      in: query
      description: A single key.
      schema: {type: array, items: {$ref: '#/components/schemas/KeyName'}}
      explode: true
    WatchedLocks:
      name: locks
      in: query
      description: Locks with this prefix. An empty prefix matches all locks.
      schema: {type: array, items: {type: string}}
      explode: true
    WatchedMembers:
      name: members
      in: query
      description: Include membership changes.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    Since:
      name: since
      in: query
      description: >-
        Start after this position, waiting for the member to reach it if necessary. By default the watch
        starts now. A bare revision refers to this cluster. A position from another cluster gets 410.
        A watch of one prefix or key also accepts a time, an age or a tag.
      schema:
        anyOf:
          - {$ref: '#/components/schemas/Position'}
          - {$ref: '#/components/schemas/PointText'}
    Snapshot:
      name: snapshot
      in: query
      description: >-
        First send the current state. Each entry is sent as the event of its last change, with
        `"snapshot":true` and no `id`, and is sent again if it changes meanwhile. A bookmark with
        `"snapshot":true` completes the snapshot, which is consistent at the bookmark's revision. Cannot be
        combined with `since` or `wait`. A client that reconnects with `Last-Event-ID` resumes, and gets a new
        snapshot only after a `reset`.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    # The header field is no parameter of its own: generators would give both the same name.
    Heartbeat:
      name: heartbeat
      in: query
      description: Send a bookmark on the stream this often instead of every 15s. The minimum is 1s. It cannot be combined with `wait`.
      schema: {$ref: '#/components/schemas/Duration'}
    LastEventId:
      name: last_event_id
      in: query
      description: >-
        The last event id received. It overrides `since`, and is ignored if empty. An id from another cluster
        causes a `reset`. The `Last-Event-ID` header, which an EventSource sends when it reconnects, overrides
        this parameter. A member that cannot resume from the position yet sends only `retry: 1000` and closes
        the stream.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Position'}

  headers:
    Revision:
      description: >-
        The revision that the response reflects. Use it as `since` to watch all later changes, or as
        `min_revision` to read the write on any member.
      required: true
      schema: {$ref: '#/components/schemas/Revision'}
    Leader:
      description: The id of the leader as known to this member, or `none`.
      required: true
      schema: {type: string}
    RequestId:
      description: The request id that the client sent, or a generated one. It also appears in the log.
      required: true
      schema: {type: string}
    Cluster:
      description: The cluster's fingerprint, once the member knows it. A restore keeps it, and a new bootstrap changes it.
      schema: {type: string, pattern: '^[0-9a-f]{8}$'}
    Endpoints:
      description: >-
        A tag, followed by the advertised client URLs of all members, separated by spaces. It is sent if
        Known-Endpoints has another tag, unless the caller has no permissions.
      schema: {type: string, pattern: '^[0-9a-f]+( [^ ]+)+$'}
    ETag:
      description: The revision of the last modification, in quotes.
      required: true
      schema: {type: string}
    LastModified:
      required: true
      schema: {type: string}
    Number:
      required: true
      schema: {type: integer, format: int64}
    CacheControl:
      required: true
      schema: {type: string}
    Partial:
      description: The caller's permissions cover only part of the request. This does not indicate whether any entries were omitted.
      schema: {type: string, const: 'true'}
    Link:
      description: rel="next" when there is another page (RFC 8288).
      schema: {type: string}

  responses:
    Problem:
      description: The request failed; `code` gives the reason.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
        Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Retry-After: {description: Seconds to wait before a retry. Sent with 429 and 503., schema: {type: integer}}
        Allow: {description: The allowed methods. Sent with 405., schema: {type: string}}
        WWW-Authenticate: {description: Sent with 401., schema: {type: string}}
        Gavel-Partial: {$ref: '#/components/headers/Partial'}
        Accept-Encoding: {description: Sent with 415 `unsupported-encoding`., schema: {type: string, const: identity}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    LockNotGot:
      description: >-
        The acquire failed. With `lock-held`, which has `holders` and `position`, the wait timed out and the
        session has left the queue; `holders` is empty while locks are paused after a restore.
        With `deadlock`, `mode-mismatch`, `limit-mismatch`, `already-waiting` or
        `already-held`, waiting would not help. With `stale-token`, which has the current `token`, the request
        was a retry under an Idempotency-Key and the original grant is no longer held. With `already-run` or
        `label-too-old`, no run of the label is started. With `needs-level`, the cluster's format level is too old
        for `leave_after`, `session_name`, `lock_delay`, `once` or `every`.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
        Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Gavel-Partial: {$ref: '#/components/headers/Partial'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    AnyProblem:
      description: >-
        Errors that any request can get: 400 `malformed-request` or `tls-required`, 403 `certificate-required`
        or `origin-not-allowed` (writes only), 404 `not-found`, 405 `method-not-allowed`, 408
        `request-timeout`, 413 `body-too-large`, 414 `target-too-long`, 417 `expectation-failed`, 421
        `host-not-allowed`, 431 `header-too-large`, 501 `unknown-method`, 503 `overloaded` or `shutting-down`,
        505 `http-version`. With If-Cluster: 400 `bad-header`, 421 `wrong-cluster`, 503 `no-leader`.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Gavel-Cluster: {$ref: '#/components/headers/Cluster'}
        Gavel-Endpoints: {$ref: '#/components/headers/Endpoints'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Retry-After: {description: Seconds to wait before a retry. Sent with 429 and 503., schema: {type: integer}}
        Allow: {description: The allowed methods. Sent with 405., schema: {type: string}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}

  schemas:
    Duration:
      description: A number and a unit. Requests may also use a sum such as 1m30s, or a bare 0.
      type: string
      pattern: '^(0|([0-9]+(\.[0-9]{1,3})?(ms|s|m|h))+)$'
      examples: [250ms, 15s, 2m]
    ExpiresIn:
      description: >-
        The session's remaining TTL according to the leader. Omitted in stale reads, and if no leader responds
        within a second.
      allOf: [{$ref: '#/components/schemas/Duration'}]
    LeaderStart:
      description: >-
        The revision at which the current leader reset the TTL of every session. A new value means that the
        leader has changed.
      allOf: [{$ref: '#/components/schemas/Revision'}]
    Revision: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
    Slot: {description: 'A position in the replicated log. It may hold several commands, so it is not a revision.', type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
    Token: {description: The fencing token of a grant., type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
    Cursor: {description: An opaque value from the previous page., type: string}
    Point:
      description: A revision, or its equivalent as a time, an age or a tag.
      oneOf:
        - {$ref: '#/components/schemas/Revision'}
        - {$ref: '#/components/schemas/PointText'}
    PointText:
      description: >-
        A revision, a time (RFC 3339), an age such as `12h` or `2d`, or the name of a tag that covers the key or
        prefix. An unknown tag gets 404, and a time in the future 400.
      type: string
      pattern: '^([0-9][0-9A-Za-z:.+-]*|[A-Za-z][A-Za-z0-9._-]{0,62})$'
      examples: ['35', '2027-01-08T22:00:00Z', 12h, release-7]
    Position:
      description: A revision, optionally followed by the id of a cluster's history. A bare revision refers to this cluster.
      type: string
      pattern: '^(0|[1-9][0-9]{0,15})(\.[0-9a-f]{8})?$'
      examples: [35.c1a2b3c4]
    SessionId: {type: string, pattern: '^s[1-9][0-9]{0,15}$'}
    Name:
      type: string
      description: >-
        A lock name has 1 to 400 bytes of UTF-8 without control characters, in segments separated by '/'. No
        segment may be empty, '.' or '..'.
      minLength: 1
      maxLength: 400
    KeyName:
      type: string
      description: >-
        A key name has 1 to 2048 bytes of UTF-8 without control characters, in segments separated by '/'. No
        segment may be empty, '.' or '..', except in keys created through Consul's API.
      minLength: 1
      maxLength: 2048
    Metadata:
      type: object
      additionalProperties: true
      description: Arbitrary JSON of at most 4096 bytes. Numbers outside the range of a double, such as `1e400`, are rejected.
    OpenSession:
      type: object
      additionalProperties: false
      properties:
        name: {type: string, maxLength: 256}
        ttl:
          description: 1s to 24h. The default is 15s.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        lock_delay:
          description: 0s to 60s. How long the session's locks cannot be acquired after it expires.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        metadata: {$ref: '#/components/schemas/Metadata'}
        ends_with_locks:
          description: Close the session when it no longer holds or waits for any lock.
          type: boolean
    Session:
      type: object
      required: [id]
      properties:
        id: {$ref: '#/components/schemas/SessionId'}
        name: {type: string}
        ttl: {$ref: '#/components/schemas/Duration'}
        lock_delay: {$ref: '#/components/schemas/Duration'}
        metadata: {$ref: '#/components/schemas/Metadata'}
        identity: {description: The session's owner. Omitted if the owner is anonymous or was deleted., type: string}
        ends_with_locks: {type: boolean, const: true}
        consul_id:
          description: >-
            The session's id in Consul's API, if it was created there. Its `ttl` is then twice the requested
            TTL, or `0s` if it has none.
          type: string
        asked_to_let_go: {$ref: '#/components/schemas/AskedToLetGo'}
        created_at: {type: string, format: date-time}
        expires_in: {$ref: '#/components/schemas/ExpiresIn'}
        leader_start: {$ref: '#/components/schemas/LeaderStart'}
        held: {description: The locks that the session holds. A list of sessions shows the first 16., type: array, items: {$ref: '#/components/schemas/Name'}}
        held_count: {type: integer}
        waiting: {description: The locks that the session waits for. A list of sessions shows the first 16., type: array, items: {$ref: '#/components/schemas/Name'}}
        waiting_count: {type: integer}
        keys: {description: The number of ephemeral or held keys., type: integer}
        revision:
          description: The revision of the read. A list reports it once, at the top level.
          allOf: [{$ref: '#/components/schemas/Revision'}]
    Asked:
      type: object
      required: [asked, revision]
      properties:
        asked: {type: boolean, const: true}
        revision: {$ref: '#/components/schemas/Revision'}
    AskedToLetGo:
      description: >-
        The session was asked to stop by a lock break, a forced close or a change of access control. It gets 404
        for keep-alives and acquires, and keeps its locks until it releases them or expires. From format level 9,
        either is recorded as a forced release.
      type: object
      required: [revision, author, reason]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        author: {description: 'The author that the request gave, or empty.', type: string}
        reason: {type: string}
        identity: {description: 'The identity that asked, unless it was anonymous. Requires format level 9.', type: string}
    AcquireLock:
      type: object
      additionalProperties: false
      properties:
        session:
          description: Required unless the query has `ttl`.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        session_name:
          description: >-
            The name of the session that `ttl` creates. Cannot be combined with `session`. For a run, the default is
            the client's address.
          type: string
          maxLength: 256
        lock_delay:
          description: >-
            The lock-delay (0s to 60s) of the session that `ttl` creates. Cannot be combined with `session`.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        mode: {$ref: '#/components/schemas/LockMode'}
        limit: {$ref: '#/components/schemas/LockLimit'}
        metadata: {$ref: '#/components/schemas/Metadata'}
        once:
          description: >-
            Make the grant a run of this label. It is refused with 409 `already-run` if a run of the label has
            succeeded, or `attempts` runs have started. The lock must be exclusive.
          allOf: [{$ref: '#/components/schemas/RunLabel'}]
        every:
          description: >-
            How often the job is expected, in whole seconds from 1s to 8784h (366 days). Without `once`, the grant is
            a run whose label is the start of the current period by the cluster's clock.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        offset:
          description: >-
            Periods start this long after the multiples of `every` since 1970 (UTC). Whole seconds, shorter than `every`.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        attempts:
          description: How many runs of a label may start until one succeeds. The default is 1. Requires `once` or `every`.
          type: integer
          minimum: 1
          maximum: 16
      not: {$ref: '#/components/schemas/ExclusiveWithLimit'}
    ExclusiveWithLimit:
      description: An invalid combination, because an exclusive lock has no limit.
      type: object
      required: [mode, limit]
      properties:
        mode: {type: string, const: exclusive}
        limit: {type: integer}
    AcquireLocks:
      type: object
      additionalProperties: false
      required: [locks]
      properties:
        session:
          description: Required unless `ttl` is given.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        ttl:
          description: >-
            Instead of `session`, create a session with this TTL (1s to 24h). The TTL starts at the grant. The
            session is closed when the last lock is released or the acquire fails.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        session_name:
          description: >-
            The name of the session that `ttl` creates. Cannot be combined with `session`.
          type: string
          maxLength: 256
        lock_delay:
          description: >-
            The lock-delay (0s to 60s) of the session that `ttl` creates. Cannot be combined with `session`.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        locks:
          type: array
          minItems: 1
          maxItems: 64
          items:
            type: object
            additionalProperties: false
            required: [name]
            properties:
              name: {$ref: '#/components/schemas/Name'}
              mode: {$ref: '#/components/schemas/LockMode'}
              limit: {$ref: '#/components/schemas/LockLimit'}
            not: {$ref: '#/components/schemas/ExclusiveWithLimit'}
        metadata: {$ref: '#/components/schemas/Metadata'}
        wait:
          description: How long to wait for the locks, at most 10m. With 0s, the default, the request does not queue.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        leave_after:
          description: >-
            Leave the queues when no request for this wait has been open for this long (1s to 10m). The
            default is as for a single lock.
          allOf: [{$ref: '#/components/schemas/Duration'}]
      not: {$ref: '#/components/schemas/SessionWithTtl'}
    SessionWithTtl:
      description: An invalid combination, because `ttl` creates a new session.
      type: object
      required: [session, ttl]
      properties:
        session: {$ref: '#/components/schemas/SessionId'}
        ttl: {$ref: '#/components/schemas/Duration'}
    LockMode:
      description: The requested mode. The default is `exclusive`, or `shared` if a limit is given.
      type: string
      enum: [exclusive, shared]
    LockLimit:
      description: >-
        The maximum number of holders, which makes the lock a semaphore. It applies for as long as the lock
        has shared holders or waiters.
      type: integer
      minimum: 1
      maximum: 12288
    Queued:
      type: object
      required: [held, session, position]
      properties:
        held: {type: boolean, const: false}
        session: {$ref: '#/components/schemas/SessionId'}
        position: {type: integer, minimum: 1, description: The position in the queue. 1 is next.}
    Held:
      type: object
      required: [held, name, token, session]
      properties:
        held: {type: boolean, const: true}
        name: {$ref: '#/components/schemas/Name'}
        token: {$ref: '#/components/schemas/Token'}
        mode: {$ref: '#/components/schemas/LockMode'}
        session:
          description: >-
            The holder, or one of the holders that share the fencing token. If the request named no session,
            this is the session that it created.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        since: {type: string, format: date-time}
        label: {$ref: '#/components/schemas/RunLabel'}
        attempt: {description: 'For a run, its number among the runs of its label, starting at 1.', type: integer}
        revision:
          description: The revision at which the fencing token was checked.
          allOf: [{$ref: '#/components/schemas/Revision'}]
    HeldTogether:
      type: object
      required: [held, locks, token, session, since]
      properties:
        held: {type: boolean, const: true}
        locks: {description: 'The lock names, as requested.', type: array, items: {$ref: '#/components/schemas/Name'}}
        token: {$ref: '#/components/schemas/Token'}
        session: {$ref: '#/components/schemas/SessionId'}
        since: {type: string, format: date-time}
    LockDelay:
      description: >-
        The lock cannot be acquired because a holder's session expired. A change of leader can extend the
        delay beyond `until`. A forced release with `ask_first=false` cancels it.
      type: object
      required: [remaining, since, until]
      properties:
        remaining: {$ref: '#/components/schemas/Duration'}
        since: {type: string, format: date-time}
        until: {type: string, format: date-time}

    Holder:
      type: object
      required: [session, token]
      properties:
        session: {$ref: '#/components/schemas/SessionId'}
        session_name: {type: string}
        mode: {$ref: '#/components/schemas/LockMode'}
        token: {$ref: '#/components/schemas/Token'}
        since: {type: string, format: date-time}
        held_for: {$ref: '#/components/schemas/Duration'}
        expires_in: {$ref: '#/components/schemas/ExpiresIn'}
        metadata: {$ref: '#/components/schemas/Metadata'}
        label: {$ref: '#/components/schemas/RunLabel'}
        asked_to_let_go: {$ref: '#/components/schemas/AskedToLetGo'}
    Lock:
      type: object
      required: [name, held, holders, holder_count, queue, queue_length, revision]
      properties:
        name: {$ref: '#/components/schemas/Name'}
        held: {type: boolean}
        revision:
          description: The revision of the read.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        limit: {$ref: '#/components/schemas/LockLimit'}
        holders: {description: 'One page of the holders, oldest first.', type: array, items: {$ref: '#/components/schemas/Holder'}}
        holder_count: {type: integer}
        queue_length: {type: integer}
        next_position: {description: 'The `from_position` of the next page, if there is one.', type: integer}
        queue:
          description: One page of the waiters.
          type: array
          items:
            type: object
            required: [session, session_name, position, mode, since, metadata]
            properties:
              session: {$ref: '#/components/schemas/SessionId'}
              session_name: {type: string}
              position: {description: 'The position in the queue, starting at 1.', type: integer}
              mode: {$ref: '#/components/schemas/LockMode'}
              since: {type: string, format: date-time}
              leave_after:
                description: The waiter leaves the queue when it has had no open request for this long.
                allOf: [{$ref: '#/components/schemas/Duration'}]
              metadata: {$ref: '#/components/schemas/Metadata'}
              label: {$ref: '#/components/schemas/RunLabel'}
        paused_for:
          description: The cluster was restored or recovered, and grants no locks for this much longer.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        delay: {$ref: '#/components/schemas/LockDelay'}
        last_release:
          type: object
          required: [session, token, at, reason]
          properties:
            session: {$ref: '#/components/schemas/SessionId'}
            session_name: {description: 'The session''s name, if it had one.', type: string}
            token: {$ref: '#/components/schemas/Token'}
            at: {type: string, format: date-time}
            reason: {type: string, enum: [released, expired, ended, forced]}
            author: {description: The author of a forced release., type: string}
            comment: {description: The reason for a forced release., type: string}
            identity: {$ref: '#/components/schemas/ByIdentity'}
    RunLabel:
      description: The label of a run, such as a date. UTF-8 of at most 128 bytes, without control characters.
      type: string
      minLength: 1
      maxLength: 128
    RunState:
      description: A run is `interrupted` if its lock was released or lost without an exit code.
      type: string
      enum: [running, succeeded, failed, interrupted]
    ExitCode: {description: 'The exit code of a run that has succeeded (0) or failed.', type: integer, minimum: 0, maximum: 255}
    Run:
      type: object
      required: [token, label, attempt, host, session, started_at, state]
      properties:
        token: {$ref: '#/components/schemas/Token'}
        label: {$ref: '#/components/schemas/RunLabel'}
        attempt: {description: 'Its number among the runs of its label, starting at 1.', type: integer}
        host: {description: The name of the session., type: string}
        session: {$ref: '#/components/schemas/SessionId'}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        started_at: {type: string, format: date-time}
        ended_at: {type: string, format: date-time}
        state: {$ref: '#/components/schemas/RunState'}
        exit_code: {$ref: '#/components/schemas/ExitCode'}
    Job:
      description: '`every`, `offset` and `attempts` are those of the latest run.'
      type: object
      required: [name, attempts, created_at, failures, overdue, run_count]
      properties:
        name: {$ref: '#/components/schemas/Name'}
        every: {$ref: '#/components/schemas/Duration'}
        offset: {$ref: '#/components/schemas/Duration'}
        attempts: {type: integer}
        created_at: {type: string, format: date-time}
        succeeded_at: {description: When the latest successful run ended., type: string, format: date-time}
        failures: {description: The number of runs that have failed or were interrupted since the last success., type: integer}
        overdue:
          description: The job has a period, and its last success, or else its creation, was more than 1.5 periods ago.
          type: boolean
        run_count: {description: The number of retained runs., type: integer}
        last_run: {description: In a list of jobs., allOf: [{$ref: '#/components/schemas/Run'}]}
        runs: {description: 'For a single job: one page of its runs, newest first.', type: array, items: {$ref: '#/components/schemas/Run'}}
        revision: {description: For a single job., allOf: [{$ref: '#/components/schemas/Revision'}]}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    KeyTtl:
      description: The key is deleted this long after its put (1s to 8784h, which is 366 days). Cannot be combined with `session`.
      allOf: [{$ref: '#/components/schemas/Duration'}]
    KeyExpiresIn:
      description: The rest of the key's TTL. Omitted in reads of an earlier revision.
      allOf: [{$ref: '#/components/schemas/Duration'}]
    Expired: {description: The key was deleted because its TTL had elapsed., type: boolean, const: true}
    WasPut:
      type: object
      required: [key, revision, version]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {type: integer}
    Item:
      type: object
      required: [key, content_type, create_revision, revision, version, author, reason, modified_at]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        value: {description: 'JSON values are embedded as JSON, other UTF-8 is a string, and binary data is base64.'}
        encoding: {type: string, const: base64}
        content_type: {type: string}
        create_revision: {$ref: '#/components/schemas/Revision'}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {type: integer}
        author: {description: 'The author that the client gave, or empty.', type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        reason: {type: string}
        modified_at: {type: string, format: date-time}
        consul: {$ref: '#/components/schemas/ConsulMarks'}
        size: {description: The size of the value in bytes. Present in lists., type: integer}
        session: {description: The session that owns an ephemeral key., allOf: [{$ref: '#/components/schemas/SessionId'}]}
        ttl: {$ref: '#/components/schemas/KeyTtl'}
        expires_in: {$ref: '#/components/schemas/KeyExpiresIn'}
    ConsulMarks:
      description: Attributes that Consul's API stores with the key. Omitted if there are none.
      type: object
      required: [flags, lock_index]
      properties:
        flags: {description: A 64-bit number in decimal., type: string}
        lock_index: {type: integer}
        session:
          description: The session that holds the key.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
    ResolvedPoint:
      type: object
      required: [revision]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
    ChangedKey:
      type: object
      required: [key, kind]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        kind: {type: string, enum: [created, changed, deleted]}
    Log:
      type: object
      required: [revision, since_revision, until_revision, complete, complete_from, revisions]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        since_revision: {$ref: '#/components/schemas/Revision'}
        until_revision: {$ref: '#/components/schemas/Revision'}
        complete: {description: No change after `since` has been discarded or is hidden from the caller. The last page decides., type: boolean}
        complete_from:
          description: No change after this revision is missing. Earlier ones are listed as far as they are retained.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        revisions: {type: array, items: {$ref: '#/components/schemas/LoggedRevision'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    LoggedRevision:
      type: object
      required: [revision, time, puts, deletes, changes]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        time: {type: string, format: date-time}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        author: {type: string}
        reason: {type: string}
        puts: {type: integer}
        deletes: {type: integer}
        expired: {$ref: '#/components/schemas/Expired'}
        changes: {description: The first 100 changes., type: array, items: {$ref: '#/components/schemas/ChangedKey'}}
    PrefixDiff:
      type: object
      required: [from_revision, to_revision, changes]
      properties:
        from_revision: {$ref: '#/components/schemas/Revision'}
        to_revision: {$ref: '#/components/schemas/Revision'}
        changes: {type: array, items: {$ref: '#/components/schemas/ChangedKey'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    DeletedKeys:
      type: object
      required: [revision, keys]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        keys: {type: array, items: {$ref: '#/components/schemas/DeletedKey'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    DeletedKey:
      type: object
      required: [key, revision, time]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {type: string, format: date-time}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        author: {type: string}
        reason: {type: string}
    KeyHistory:
      type: object
      required: [key, revision, oldest_revision, changes]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision:
          description: The oldest revision at which the key's state is known.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        changes: {type: array, items: {$ref: '#/components/schemas/KeyChange'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    KeyChange:
      type: object
      required: [kind, revision, version, time, author, reason]
      properties:
        kind: {type: string, enum: [put, delete]}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {description: 'For a deletion, the version of the deleted value.', type: integer}
        time: {type: string, format: date-time}
        author: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        reason: {type: string}
        content_type: {type: string}
        value: {description: 'The value of a put, encoded as in lists.'}
        encoding: {type: string, const: base64}
        ttl: {$ref: '#/components/schemas/KeyTtl'}
        expired: {$ref: '#/components/schemas/Expired'}
    KeyDifference:
      type: object
      required: [key, from_revision, to_revision, same, from, to]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        from_revision: {$ref: '#/components/schemas/Revision'}
        to_revision: {$ref: '#/components/schemas/Revision'}
        same: {description: Whether the bytes and the content type are identical.,  type: boolean}
        from:
          description: The key at `from_revision`, or null if it did not exist.
          oneOf: [{$ref: '#/components/schemas/Item'}, {type: 'null'}]
        to:
          description: The key at `to_revision`, or null if it did not exist.
          oneOf: [{$ref: '#/components/schemas/Item'}, {type: 'null'}]
        json_patch:
          description: >-
            A JSON Patch (RFC 6902) that turns `from` into `to`, if both are JSON and total at most 256 KiB.
            Numbers are compared by value. Omitted if it would exceed 1 MiB, or if a value has a duplicate
            field or a number that 64 bits cannot represent as written.
          type: array
          items: {type: object, additionalProperties: true}
    IfAsAt:
      description: >-
        Write only if the keys are unchanged since this revision, such as that of a dry run; otherwise
        412. Ephemeral keys are ignored.
      allOf: [{$ref: '#/components/schemas/Point'}]

    RollBack:
      description: Give the reason either here or in Gavel-Reason, not in both.
      oneOf:
        - type: object
          additionalProperties: false
          required: [key, to_revision]
          properties:
            key: {$ref: '#/components/schemas/KeyName'}
            to_revision: {$ref: '#/components/schemas/Point'}
            if_as_at: {$ref: '#/components/schemas/IfAsAt'}
            reason: {$ref: '#/components/schemas/ChangeReason'}
        - type: object
          additionalProperties: false
          required: [prefix, to_revision]
          properties:
            prefix: {type: string, minLength: 1, maxLength: 2048}
            except: {$ref: '#/components/schemas/RollBackExceptions'}
            to_revision: {$ref: '#/components/schemas/Point'}
            if_as_at: {$ref: '#/components/schemas/IfAsAt'}
            reason: {$ref: '#/components/schemas/ChangeReason'}
        - type: object
          additionalProperties: false
          required: [all, to_revision]
          properties:
            all: {description: Roll back every key of the cluster., type: boolean, const: true}
            except: {$ref: '#/components/schemas/RollBackExceptions'}
            to_revision: {$ref: '#/components/schemas/Point'}
            if_as_at: {$ref: '#/components/schemas/IfAsAt'}
            reason: {$ref: '#/components/schemas/ChangeReason'}
    TreeName: {description: A key name and a slash., type: string, maxLength: 2048, pattern: '^([^/]+/)+$'}
    Tree:
      type: object
      additionalProperties: false
      required: [prefix, keys]
      properties:
        prefix: {$ref: '#/components/schemas/TreeName'}
        keys:
          type: array
          maxItems: 10000
          items:
            type: object
            additionalProperties: false
            required: [key, value]
            properties:
              key:
                description: The name after the prefix. Each may occur once.
                allOf: [{$ref: '#/components/schemas/KeyName'}]
              value: {description: 'The exact bytes, also of JSON.', type: string}
              encoding: {type: string, enum: [base64]}
              content_type:
                description: >-
                  By default, a name that ends in `.json`, `.yaml`, `.yml` or `.toml` gives the type. Otherwise an
                  existing key keeps its type, and a new one is text or bytes.
                type: string
                maxLength: 256
        prune:
          description: Delete the other permanent keys with the prefix. `keys` must then not be empty.
          type: boolean
          default: false
        if_as_at: {$ref: '#/components/schemas/IfAsAt'}
    TreeApplied:
      type: object
      required: [revision, previous_revision, created, changed, deleted, unchanged]
      properties:
        dry_run: {type: boolean, const: true}
        revision:
          description: The revision of the changes or, if there are none or in a dry run, the one that was compared.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        previous_revision:
          description: A rollback of the prefix to this revision undoes the changes.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        created: {type: integer}
        changed: {type: integer}
        deleted: {type: integer}
        unchanged: {type: integer}
        changes:
          description: All changes, by key. The response to a retry may lack them.
          type: array
          items:
            type: object
            required: [key, kind]
            properties:
              key: {type: string}
              kind: {type: string, enum: [created, changed, deleted]}
    TagName: {type: string, pattern: '^[A-Za-z][A-Za-z0-9._-]{0,62}$'}
    Tag:
      type: object
      required: [name, prefix, revision, keys, bytes, time]
      properties:
        name: {$ref: '#/components/schemas/TagName'}
        prefix: {$ref: '#/components/schemas/TreeName'}
        revision: {$ref: '#/components/schemas/Revision'}
        keys: {type: integer}
        bytes: {description: The size of the names and values that it keeps., type: integer}
        time: {description: When the tag was set., type: string, format: date-time}
        identity: {type: string}
        author: {type: string}
        reason: {type: string}
    TagList:
      type: object
      required: [revision, tags]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        tags:
          type: array
          items: {$ref: '#/components/schemas/Tag'}
    TagRemoved:
      type: object
      required: [revision]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
    RollBackExceptions:
      description: Keys, or trees such as `app/cache/`, that the rollback leaves alone. Each must match a key. This needs format level 9.
      type: array
      maxItems: 100
      items: {type: string, minLength: 1, maxLength: 2048}
    ChangeReason: {description: 'The reason for the change, in UTF-8 without control characters.', type: string, maxLength: 256}
    RolledBack:
      type: object
      required: [revision, to_revision, restored, deleted]
      properties:
        dry_run: {type: boolean, const: true}
        revision:
          description: The revision of the rollback, or the revision that a dry run examined.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        to_revision: {$ref: '#/components/schemas/Revision'}
        restored: {description: The number of changed or deleted keys that are restored., type: integer}
        deleted: {description: The number of keys that are deleted because they were created later., type: integer}
        changes:
          description: The first 1,000 changes of a dry run.
          type: array
          items:
            type: object
            required: [key, kind]
            properties:
              key: {$ref: '#/components/schemas/KeyName'}
              kind: {type: string, enum: [put, delete]}
    Transaction:
      type: object
      additionalProperties: false
      properties:
        if:
          type: array
          maxItems: 128
          items: {$ref: '#/components/schemas/Condition'}
        then:
          type: array
          maxItems: 128
          items: {$ref: '#/components/schemas/Operation'}
        else:
          type: array
          maxItems: 128
          items: {$ref: '#/components/schemas/Operation'}
    Condition:
      oneOf:
        - $ref: '#/components/schemas/KeyCondition'
        - $ref: '#/components/schemas/ValueCondition'
        - $ref: '#/components/schemas/LockCondition'
    KeyCondition:
      description: All given fields must match.
      type: object
      additionalProperties: false
      required: [key]
      minProperties: 2
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        exists: {type: boolean}
        revision: {description: 0 means that the key does not exist., allOf: [{$ref: '#/components/schemas/Revision'}]}
        version: {description: 0 means that the key does not exist., allOf: [{$ref: '#/components/schemas/Revision'}]}
    ValueCondition:
      description: The key has this value, and all other given fields match.
      type: object
      additionalProperties: false
      required: [key, value]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        exists: {type: boolean}
        revision: {description: 0 means that the key does not exist., allOf: [{$ref: '#/components/schemas/Revision'}]}
        version: {description: 0 means that the key does not exist., allOf: [{$ref: '#/components/schemas/Revision'}]}
        value:
          description: >-
            Encoded as in a put. JSON is compared ignoring whitespace between tokens; other values are
            compared byte for byte. A string counts as JSON only under a schema or with a JSON `content_type`.
        encoding: {type: string, const: base64}
        content_type: {type: string, maxLength: 256}
    LockCondition:
      description: The lock is held with this fencing token, and by this session if one is given.
      type: object
      additionalProperties: false
      required: [lock, token]
      properties:
        lock: {$ref: '#/components/schemas/Name'}
        token: {$ref: '#/components/schemas/Token'}
        session: {$ref: '#/components/schemas/SessionId'}
    Operation:
      description: A branch may write each key once. A put may follow a recursive delete that covers its key.
      oneOf:
        - $ref: '#/components/schemas/PutOperation'
        - $ref: '#/components/schemas/DeleteOperation'
        - $ref: '#/components/schemas/GetOperation'
    PutOperation:
      type: object
      additionalProperties: false
      required: [put]
      properties:
        put:
          type: object
          additionalProperties: false
          required: [key, value]
          properties:
            key: {$ref: '#/components/schemas/KeyName'}
            value:
              description: >-
                Encoded as in lists. JSON is stored exactly as written, a string is stored as text, and a
                string with `encoding` is decoded from base64. A string is stored as JSON if `content_type` is
                a JSON type.
            encoding: {type: string, const: base64}
            content_type:
              description: >-
                An existing key keeps its type by default. For a new key, it depends on the value, and is
                `application/json`, `text/plain; charset=utf-8` or
                `application/octet-stream`.
              type: string
              maxLength: 256
            session: {description: Makes the key ephemeral., allOf: [{$ref: '#/components/schemas/SessionId'}]}
            ttl: {$ref: '#/components/schemas/KeyTtl'}
    DeleteOperation:
      type: object
      additionalProperties: false
      required: [delete]
      properties:
        delete:
          type: object
          additionalProperties: false
          required: [key]
          properties:
            key: {$ref: '#/components/schemas/KeyName'}
            recursive: {description: 'Delete all keys under a tree such as `app/`, which needs format level 9. Without the slash, delete the key `app`, too.', type: boolean, default: false}
    GetOperation:
      type: object
      additionalProperties: false
      required: [get]
      properties:
        get:
          type: object
          additionalProperties: false
          required: [key]
          properties:
            key: {$ref: '#/components/schemas/KeyName'}
    Transacted:
      type: object
      required: [succeeded, revision, results]
      properties:
        succeeded: {description: Whether the `then` branch was executed., type: boolean}
        revision: {$ref: '#/components/schemas/Revision'}
        failed: {description: The zero-based index of the first condition in `if` that failed., type: integer, minimum: 0}
        results:
          description: One result for each operation of the executed branch, in order.
          type: array
          items:
            type: object
            properties:
              put:
                type: object
                required: [key, revision, version]
                properties:
                  key: {$ref: '#/components/schemas/KeyName'}
                  revision: {$ref: '#/components/schemas/Revision'}
                  version: {type: integer}
              delete:
                type: object
                required: [key, deleted]
                properties:
                  key: {$ref: '#/components/schemas/KeyName'}
                  deleted: {description: The number of deleted keys., type: integer}
              get:
                description: >-
                  The key, as in lists. A retry under an Idempotency-Key returns `revision` without a value if
                  the value has since been replaced.
                type: object
                required: [key, exists]
                properties:
                  key: {$ref: '#/components/schemas/KeyName'}
                  exists: {type: boolean}
                  value: {description: 'JSON values are embedded as JSON, other UTF-8 is a string, and binary data is base64.'}
                  encoding: {type: string, const: base64}
                  content_type: {type: string}
                  create_revision: {$ref: '#/components/schemas/Revision'}
                  revision: {$ref: '#/components/schemas/Revision'}
                  version: {type: integer}
                  author: {type: string}
                  identity: {$ref: '#/components/schemas/ByIdentity'}
                  reason: {type: string}
                  modified_at: {type: string, format: date-time}
                  consul: {$ref: '#/components/schemas/ConsulMarks'}
                  session: {$ref: '#/components/schemas/SessionId'}
                  ttl: {$ref: '#/components/schemas/KeyTtl'}
                  expires_in: {$ref: '#/components/schemas/KeyExpiresIn'}
    RulePrefix:
      description: A prefix of a valid name. No segment before a slash may be empty, `.` or `..`.
      type: string
      minLength: 1
      maxLength: 2048
    RuleSet:
      type: object
      required: [prefix, revision]
      properties:
        prefix:
          description: Empty for the whole cluster.
          oneOf:
            - $ref: '#/components/schemas/RulePrefix'
            - {type: string, const: ''}
        revision: {$ref: '#/components/schemas/Revision'}
    Violations:
      description: At most ten violations.
      type: array
      items:
        type: object
        required: [pointer, reason]
        properties:
          pointer: {description: 'The location in the value, as a JSON Pointer (RFC 6901).', type: string}
          reason: {type: string}
    Conflicts:
      description: Approximately the first hundred conflicts.
      type: array
      items:
        type: object
        required: [key, violations]
        properties:
          key: {$ref: '#/components/schemas/KeyName'}
          violations: {$ref: '#/components/schemas/Violations'}
    NotEnforced:
      description: The keywords and formats of the schema that have no effect, described for people.
      type: array
      items: {type: string}
    SchemaSet:
      type: object
      required: [prefix, revision]
      properties:
        prefix: {$ref: '#/components/schemas/RulePrefix'}
        revision: {$ref: '#/components/schemas/Revision'}
        not_enforced: {$ref: '#/components/schemas/NotEnforced'}
    SchemaChecked:
      type: object
      required: [prefix, keys_checked, complete, conflicts]
      properties:
        prefix: {type: string}
        not_enforced: {$ref: '#/components/schemas/NotEnforced'}
        keys_checked: {type: integer}
        complete: {description: Whether every key was checked., type: boolean}
        conflicts: {$ref: '#/components/schemas/Conflicts'}
    QuotaBounds:
      type: object
      description: At least one field is required. An omitted field keeps its limit, and null lifts it.
      minProperties: 1
      properties:
        bytes: {description: The total size of keys and values., type: [integer, 'null'], minimum: 0, maximum: 4294967296}
        keys: {type: [integer, 'null'], minimum: 0, maximum: 4000000}
        sessions: {description: Allowed only in the cluster-wide quota., type: [integer, 'null'], minimum: 0, maximum: 200000}
    QuotaBoundsOfPrefix:
      type: object
      description: At least one field is required. An omitted field keeps its limit, and null lifts it.
      minProperties: 1
      properties:
        bytes: {description: The total size of keys and values., type: [integer, 'null'], minimum: 0, maximum: 4294967296}
        keys: {type: [integer, 'null'], minimum: 0, maximum: 4000000}
    QuotaUse:
      type: object
      required: [used, limit]
      properties:
        used: {type: integer, minimum: 0}
        limit: {type: integer, minimum: 0}
    Quota:
      type: object
      required: [prefix]
      properties:
        prefix:
          description: Empty for the whole cluster.
          oneOf:
            - $ref: '#/components/schemas/RulePrefix'
            - {type: string, const: ''}
        bytes: {$ref: '#/components/schemas/QuotaUse'}
        keys: {$ref: '#/components/schemas/QuotaUse'}
        sessions: {$ref: '#/components/schemas/QuotaUse'}
    Event:
      description: A change. Clients must ignore unknown types, because more may be added.
      oneOf:
        - $ref: '#/components/schemas/PutEvent'
        - $ref: '#/components/schemas/DeleteEvent'
        - $ref: '#/components/schemas/LockEvent'
        - $ref: '#/components/schemas/MemberEvent'
      discriminator:
        propertyName: event
        mapping:
          put: '#/components/schemas/PutEvent'
          delete: '#/components/schemas/DeleteEvent'
          lock: '#/components/schemas/LockEvent'
          member: '#/components/schemas/MemberEvent'
    StreamEvent:
      description: The JSON in the `data` of a stream event. In `/v1/watch`, `event` is sent as the SSE event name instead.
      oneOf:
        - $ref: '#/components/schemas/PutEvent'
        - $ref: '#/components/schemas/DeleteEvent'
        - $ref: '#/components/schemas/LockEvent'
        - $ref: '#/components/schemas/MemberEvent'
        - $ref: '#/components/schemas/BookmarkEvent'
        - $ref: '#/components/schemas/ResetEvent'
        - $ref: '#/components/schemas/AccessEvent'
      discriminator:
        propertyName: event
        mapping:
          put: '#/components/schemas/PutEvent'
          delete: '#/components/schemas/DeleteEvent'
          lock: '#/components/schemas/LockEvent'
          member: '#/components/schemas/MemberEvent'
          bookmark: '#/components/schemas/BookmarkEvent'
          reset: '#/components/schemas/ResetEvent'
          access: '#/components/schemas/AccessEvent'
    PutEvent:
      description: A key was created or updated.
      type: object
      required: [event, revision, key, value, content_type, version]
      properties:
        event: {type: string, const: put}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'The author, if the client gave one.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        key: {$ref: '#/components/schemas/KeyName'}
        value: {description: 'JSON values are embedded as JSON, other UTF-8 is a string, and binary data is base64.'}
        encoding: {type: string, const: base64}
        content_type: {type: string}
        version: {type: integer, minimum: 1}
        session: {description: The session that owns an ephemeral key., allOf: [{$ref: '#/components/schemas/SessionId'}]}
        ttl: {$ref: '#/components/schemas/KeyTtl'}
    DeleteEvent:
      description: A key was deleted.
      type: object
      required: [event, revision, key]
      properties:
        event: {type: string, const: delete}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'The author, if the client gave one.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {description: The key was deleted while the snapshot was being sent., allOf: [{$ref: '#/components/schemas/OfSnapshot'}]}
        key: {$ref: '#/components/schemas/KeyName'}
        expired: {$ref: '#/components/schemas/Expired'}
    LockEvent:
      description: A lock gained or lost a holder, or its lock-delay was cancelled.
      type: object
      required: [event, revision, lock, change, session, token, mode]
      properties:
        event: {type: string, const: lock}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        lock: {$ref: '#/components/schemas/Name'}
        change:
          description: >-
            `broken` and `delay_ended` result from a forced release. For `delay_ended`, `session` and `token`
            are those of the last release.
          type: string
          enum: [acquired, released, expired, broken, delay_ended]
        session: {$ref: '#/components/schemas/SessionId'}
        token: {$ref: '#/components/schemas/Token'}
        mode: {$ref: '#/components/schemas/LockMode'}
        author: {description: The unverified author of a forced release., type: string}
        comment: {description: The reason for a forced release., type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
      dependentRequired:
        author: [comment]
        comment: [author]
    MemberEvent:
      description: A membership change was committed.
      type: object
      required: [event, revision, member_id, name, change, role, peer_address, epoch, from_slot]
      properties:
        event: {type: string, const: member}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'The author, if the client gave one.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        change: {type: string, enum: [added, removed, promoted, demoted, moved]}
        role: {description: 'The new role, or the last role of a removed member.', type: string, enum: [voter, learner]}
        peer_address: {type: string}
        epoch: {type: integer}
        from_slot: {description: The slot at which the change takes effect., allOf: [{$ref: '#/components/schemas/Slot'}]}
    BookmarkEvent:
      description: All events up to this revision have been sent.
      type: object
      required: [event, revision]
      properties:
        event: {type: string, const: bookmark}
        revision: {$ref: '#/components/schemas/Revision'}
        confirmed_ms:
          description: >-
            Only with `consistency=linearizable`. Every write that was completed up to this many milliseconds after
            the member received the request has been sent.
          type: integer
        snapshot: {description: This bookmark completes the snapshot., allOf: [{$ref: '#/components/schemas/OfSnapshot'}]}
    ResetEvent:
      description: The stream cannot resume from the requested position. Read the current state again and continue from here.
      type: object
      required: [event, revision, oldest_revision, reason]
      properties:
        event: {type: string, const: reset}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision: {$ref: '#/components/schemas/Revision'}
        reason: {type: string, enum: [compacted, other-cluster]}
    AccessEvent:
      description: The stream closes because the caller's permissions changed.
      type: object
      required: [event, reason, detail]
      properties:
        event: {type: string, const: access}
        reason: {type: string, enum: [unauthenticated, rights-changed]}
        detail: {type: string}
    OfSnapshot: {description: The event is part of the initial snapshot., type: boolean, const: true}
    EventTime:
      description: The time of the change. In a snapshot, only key events have it.
      type: string
      format: date-time

    PutWithoutValue:
      description: A key was created or updated.
      type: object
      required: [event, revision, key, content_type, version]
      properties:
        event: {type: string, const: put}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'The author, if the client gave one.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        key: {$ref: '#/components/schemas/KeyName'}
        content_type: {type: string}
        version: {type: integer, minimum: 1}
        session: {description: The session that owns an ephemeral key., allOf: [{$ref: '#/components/schemas/SessionId'}]}
        ttl: {$ref: '#/components/schemas/KeyTtl'}

    LatestChange:
      description: A recent change. Clients must ignore unknown types, because more may be added.
      oneOf:
        - $ref: '#/components/schemas/PutWithoutValue'
        - $ref: '#/components/schemas/DeleteEvent'
        - $ref: '#/components/schemas/LockEvent'
        - $ref: '#/components/schemas/MemberEvent'
      discriminator:
        propertyName: event
        mapping:
          put: '#/components/schemas/PutWithoutValue'
          delete: '#/components/schemas/DeleteEvent'
          lock: '#/components/schemas/LockEvent'
          member: '#/components/schemas/MemberEvent'

    PulseEvent:
      description: An event of the notification stream. `event` is the SSE event name, and the other fields are the JSON in `data`.
      oneOf:
        - $ref: '#/components/schemas/BeatEvent'
        - $ref: '#/components/schemas/ChangedEvent'
        - $ref: '#/components/schemas/HealthEvent'
        - $ref: '#/components/schemas/LeasesEvent'
        - $ref: '#/components/schemas/AccessEvent'
      discriminator:
        propertyName: event
        mapping:
          beat: '#/components/schemas/BeatEvent'
          changed: '#/components/schemas/ChangedEvent'
          health: '#/components/schemas/HealthEvent'
          leases: '#/components/schemas/LeasesEvent'
          access: '#/components/schemas/AccessEvent'

    BeatEvent:
      description: A heartbeat from the member, sent every second.
      type: object
      required: [event, time, cluster_id, leader_id, ready]
      properties:
        event: {type: string, const: beat}
        time: {description: The time on the clock that timestamps changes., type: string, format: date-time}
        cluster_id: {type: string}
        cluster_name: {description: 'From `--cluster-name`.', type: string}
        leader_id: {description: 'The leader, or 0 if none is known.', type: integer}
        ready: {type: boolean}

    ChangedEvent:
      description: Something that is watched may have changed up to this revision. Read it again.
      type: object
      required: [event, revision]
      properties:
        event: {type: string, const: changed}
        revision: {$ref: '#/components/schemas/Revision'}

    HealthEvent:
      description: The response of `GET /v1/health`, sent whenever it changes.
      type: object
      required: [event, member_id, leader_id, newest_epoch, voters, alive, quorum, members, findings]
      properties:
        event: {type: string, const: health}
        member_id: {description: The responding member., type: integer}
        leader_id: {description: 'The leader, or 0 if none is known.', type: integer}
        newest_epoch: {description: 'The newest epoch, including pending ones.', type: integer}
        voters: {type: integer}
        alive: {description: 'The number of voters that are reachable, can write and have caught up.', type: integer}
        quorum: {type: integer}
        members: {type: array, items: {$ref: '#/components/schemas/HealthOfMember'}}
        findings: {description: 'The findings, most severe first.', type: array, items: {$ref: '#/components/schemas/Finding'}}

    LeasesEvent:
      description: The remaining TTLs of the sessions, sent every second. Sessions that no longer exist are omitted.
      type: object
      required: [event, sessions]
      properties:
        event: {type: string, const: leases}
        sessions:
          type: array
          items:
            type: object
            required: [id, ttl]
            properties:
              id: {$ref: '#/components/schemas/SessionId'}
              ttl: {$ref: '#/components/schemas/Duration'}
              expires_in: {$ref: '#/components/schemas/ExpiresIn'}

    Health:
      type: object
      required: [member_id, leader_id, newest_epoch, voters, alive, quorum, members, findings]
      properties:
        member_id: {description: The responding member., type: integer}
        leader_id: {description: 'The leader, or 0 if none is known.', type: integer}
        newest_epoch: {description: 'The newest epoch, including pending ones.', type: integer}
        voters: {type: integer}
        alive: {description: 'The number of voters that are reachable, can write and have caught up.', type: integer}
        quorum: {type: integer}
        members: {type: array, items: {$ref: '#/components/schemas/HealthOfMember'}}
        findings: {description: 'The findings, most severe first.', type: array, items: {$ref: '#/components/schemas/Finding'}}

    HealthOfMember:
      type: object
      required: [member_id, name, role, wants_vote, heard, peer_address]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        role: {type: string, enum: [voter, learner]}
        wants_vote: {type: boolean}
        heard: {description: Whether the member was in contact within the last 2.4 seconds., type: boolean}
        last_heard: {description: 'The last contact with an unreachable member, if there was any since this member started.', type: string, format: date-time}
        lag: {description: The number of commands by which it lags this member., type: integer}
        peer_address: {type: string}
        client_address: {type: string}
        version: {type: string}

    Finding:
      type: object
      required: [level, code, who, what, advice]
      properties:
        level: {type: string, enum: [problem, warning, note]}
        code: {description: The code that `gavel doctor` reports. More codes may be added., type: string}
        who: {description: 'Comma-separated member names, or empty for the whole cluster.', type: string}
        what: {type: string}
        advice: {type: string}
        alarm: {description: 'The code of the alarm that caused this finding, if any.', type: string}

    Member:
      type: object
      required: [member_id, name, role, wants_vote, peer_address, client_address, applied, lag, last_contact, version]
      properties:
        member_id: {type: integer}
        name: {type: string}
        role: {description: 'The current role. For a member of a pending epoch, its future role.', type: string, enum: [voter, learner]}
        wants_vote: {description: Whether this learner will be promoted automatically when it has caught up., type: boolean}
        peer_address: {description: 'The current peer address, as known to this member.', type: string}
        recorded_address: {description: The peer address in the replicated state., type: string}
        client_address: {type: [string, 'null']}
        applied: {type: [integer, 'null']}
        lag: {description: The number of commands by which it lagged this member at its last report., type: [integer, 'null']}
        last_contact: {type: [string, 'null']}
        version: {type: [string, 'null']}
        newest_level: {description: The newest format level that its version supports., type: [integer, 'null']}
        compared: {description: 'The latest revision at which its state was verified to match this member''s, or 0 if none since this member started.', type: integer, format: int64}
        connected: {description: Whether this member has an open connection to it. Always true for this member itself., type: boolean}
        ready: {description: The readiness that another member recently reported. Omitted if it has not reported., type: boolean}
        unheard_by:
          description: >-
            The members that cannot reach it although this member can. Omitted if there are none. It may
            appear briefly while a member starts.
          type: array
          items: {type: integer}
    MemberId: {type: integer, minimum: 1, maximum: 65535}
    AddMember:
      type: object
      additionalProperties: false
      required: [name, peer_address]
      properties:
        name: {type: string, pattern: '^[a-z0-9-]{1,63}$'}
        peer_address: {description: 'The HOST:PORT at which the other members reach this member.', type: string, maxLength: 256}
        client_address: {description: Only validated. The member advertises its own client address., type: string}
        role:
          description: A `voter` starts as a learner and is promoted when it has caught up.
          type: string
          enum: [learner, voter]
          default: learner
        incarnation:
          description: The id of the joining member's data directory. A retry with the same id returns the existing member.
          type: string
          pattern: '^[0-9a-f]{16}$'
    NamedMember:
      type: object
      required: [member_id, name, peer_address, role, wants_vote]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        peer_address: {type: string}
        recorded_address: {description: 'The peer address in the replicated state, if it differs.', type: string}
        role: {type: string, enum: [voter, learner]}
        wants_vote: {type: boolean}
    MemberAdded:
      type: object
      required: [member_id, name, role, wants_vote, epoch, from_slot, cluster_id, alpha, format_level, initial_cluster, members]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        role: {type: string, enum: [voter, learner]}
        wants_vote: {type: boolean}
        epoch: {type: integer}
        from_slot: {description: The first slot of the epoch., allOf: [{$ref: '#/components/schemas/Slot'}]}
        cluster_id: {type: string}
        alpha: {type: integer}
        format_level: {type: integer}
        access_control: {description: Whether access control is enabled., type: boolean, const: true}
        initial_cluster: {description: 'The initial members, as name=host:port,…', type: string}
        directories:
          description: For a joining member, the ids of the other members' data directories.
          type: array
          items: {$ref: '#/components/schemas/MemberDirectory'}
        members:
          description: The members of the newest epoch.
          type: array
          items: {$ref: '#/components/schemas/NamedMember'}
    MemberDirectory:
      type: object
      required: [member_id, incarnation]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        incarnation: {description: 16 hexadecimal digits., type: string}
    MemberMention:
      type: object
      required: [member_id, name]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
    MembersChanged:
      type: object
      required: [epoch, from_slot, governs, members]
      properties:
        epoch: {type: integer}
        from_slot: {description: The first slot of the epoch., allOf: [{$ref: '#/components/schemas/Slot'}]}
        governs:
          description: Whether the new voters can operate on their own, so that removed members may be stopped.
          type: boolean
        still_needed:
          description: While `governs` is false, the removed members that must keep running.
          type: array
          items: {$ref: '#/components/schemas/MemberMention'}
        behind:
          description: While `governs` is false, the voters that lack entries committed by the old member set.
          type: array
          items: {$ref: '#/components/schemas/MemberMention'}
        members:
          description: The members of the newest epoch.
          type: array
          items: {$ref: '#/components/schemas/NamedMember'}
    Voters:
      type: object
      required: [voters, quorum, faults_tolerated, live]
      properties:
        voters: {type: array, items: {type: integer}}
        quorum: {type: integer}
        faults_tolerated: {description: The number of voters that can fail without loss of quorum., type: integer}
        live: {description: 'The number of voters that are reachable, caught up and connected to one of them that could be the leader.', type: integer}
    MemberPlan:
      type: object
      required: [verdict, based_on, epoch, from_slot, before, after, members, reasons]
      properties:
        verdict: {type: string, enum: [safe, unsafe, impossible]}
        based_on: {description: The newest epoch., type: integer}
        epoch: {type: integer}
        from_slot: {description: The earliest slot at which the epoch can start., allOf: [{$ref: '#/components/schemas/Slot'}]}
        before: {$ref: '#/components/schemas/Voters'}
        after: {$ref: '#/components/schemas/Voters'}
        members:
          description: The members after the change.
          type: array
          items:
            type: object
            required: [member_id, name, role, wants_vote, reachable, caught_up, lag, last_contact]
            properties:
              member_id: {description: 'Null for a new member, which gets its id when it is added.', type: [integer, 'null']}
              name: {type: string}
              role: {type: string, enum: [voter, learner]}
              wants_vote: {type: boolean}
              reachable: {description: 'Whether it is connected, was in contact within 5 seconds, and has not recently lost contact with the leader.', type: boolean}
              caught_up: {description: Whether it lags this member by at most 4096 commands., type: boolean}
              lag: {type: [integer, 'null']}
              last_contact: {type: [string, 'null']}
        reasons:
          type: array
          items:
            type: object
            required: [code, level, detail]
            properties:
              code: {type: string, examples: [no-live-majority]}
              level: {type: string, enum: [impossible, unsafe, warning, note]}
              detail: {type: string}
              member_id: {$ref: '#/components/schemas/MemberId'}
    Status:
      type: object
      required: [member_id, name, role, leader_id, ballot, applied, chosen, epoch, alpha, cluster_id, version]
      properties:
        member_id: {type: integer}
        name: {type: string}
        role: {type: string, enum: [leader, follower, learner]}
        leader_id: {type: integer}
        ballot: {type: integer}
        applied: {$ref: '#/components/schemas/Revision'}
        chosen: {$ref: '#/components/schemas/Revision'}
        durable_applied: {$ref: '#/components/schemas/Revision'}
        applied_slot: {description: The slot of `applied`., allOf: [{$ref: '#/components/schemas/Slot'}]}
        durable_slot: {description: The slot of `durable_applied`., allOf: [{$ref: '#/components/schemas/Slot'}]}
        epoch: {type: integer}
        alpha: {type: integer}
        cluster_name: {description: 'From `--cluster-name`.', type: string}
        cluster_id: {type: string}
        version: {type: string}
        format_level: {description: The format level of the state., type: integer}
        marked_level: {description: The format level that a version must support to open the data directory., type: integer}
        newest_level: {description: The newest format level that this version supports., type: integer}
        compared: {description: 'The latest revision at which a majority of the voters was verified to have this member''s state, or 0 if none since it started.', type: integer, format: int64}
        time: {description: The time on this member's clock., type: string, format: date-time}
        boot: {type: integer}
        ready: {type: boolean}
        founding: {description: 'Present, and true, only while the member waits for the other initial members.', type: boolean}
        sessions: {type: integer}
        waiting: {type: integer}
        idempotency_keys: {description: The number of plain idempotency keys that are kept., type: integer}
        idempotency_clients: {description: The number of client ids of sequenced idempotency keys that are kept., type: integer}
        keys: {type: integer}
        key_bytes: {type: integer}
        watches: {description: The number of event streams open on this member., type: integer}
        log_bytes: {type: integer}
        log_bytes_max: {type: integer}
        state_bytes: {type: integer}
        state_bytes_max: {type: integer}
        commits: {description: 'The number of durable log transactions since the member started, as in `/metrics`.', type: integer}
        proposals: {description: The number of commands proposed on this member since it started., type: integer}
        reads: {description: The number of reads requested on this member since it started., type: integer}
        history_floor: {$ref: '#/components/schemas/Revision'}
        versions: {description: The number of old values in the key history., type: integer}
        version_bytes: {type: integer}
        versions_floor: {description: The oldest revision at which all prefixes can be listed., allOf: [{$ref: '#/components/schemas/Revision'}]}
        elections: {type: integer}
        tls:
          description: Present only if the member uses TLS on at least one port.
          type: object
          required: [watched, clients, peers, certificates]
          properties:
            watched: {description: 'The period that the client information covers: the time since the member started, up to ten minutes.', type: string, examples: [600s]}
            clients: {$ref: '#/components/schemas/PortTls'}
            peers: {$ref: '#/components/schemas/PortTls'}
            certificates:
              description: The certificate that expires first in each certificate file.
              type: array
              items:
                type: object
                required: [option, file, subject, ends]
                properties:
                  option: {type: string, examples: [--peer-cert]}
                  file: {type: string}
                  subject: {type: string}
                  ends: {type: string, format: date-time}
        access:
          description: Present only if access control is enabled. The counts are since this member started.
          type: object
          required: [narrowed, refusals, anonymous_requests, anonymous_addresses]
          properties:
            narrowed: {description: Whether anonymous access is restricted., type: boolean}
            refusals: {type: integer}
            anonymous_requests: {type: integer}
            anonymous_addresses: {description: Up to 256 addresses of anonymous clients in the last ten minutes., type: array, items: {type: string}}
        active_alarms:
          description: The alarms that are active on this member.
          type: array
          items: {$ref: '#/components/schemas/Alarm'}
        alarms:
          description: The messages of the same alarms. Programs should use `active_alarms`.
          type: array
          items: {type: string}
    Alarm:
      description: A lasting condition that needs an operator's attention.
      type: object
      required: [code, severity, values, message]
      properties:
        code: {description: The stable code of the alarm. More codes may be added., type: string, examples: [locks-paused]}
        severity: {type: string, enum: [info, warning, critical]}
        member_id: {description: The member that the alarm is about. Omitted if it is about the whole cluster., type: integer}
        values:
          description: The values that appear in the message, by name.
          type: object
          additionalProperties:
            oneOf:
              - {type: string}
              - {type: integer, format: int64}
        message: {description: A description for people. Its wording may change in any release., type: string}
    PortTls:
      type: object
      required: [mode, needs_certificate, plain, authorities]
      properties:
        mode: {type: string, enum: ['off', prefer, require]}
        needs_certificate: {description: Whether TLS connections to this port must present a certificate., type: boolean}
        plain: {description: 'With `prefer`, the members that currently use plaintext, or the addresses of up to 16 clients that used it in the last ten minutes.', type: array, items: {type: string}}
        authorities:
          description: The first 16 CAs that the port trusts.
          type: array
          items:
            type: object
            required: [subject, sha256, begins, used_by]
            properties:
              subject: {type: string}
              sha256: {type: string}
              begins: {type: string, format: date-time}
              used_by: {description: 'This member, if that CA issued its certificate, and up to 16 clients that presented a certificate from that CA in the last ten minutes.', type: array, items: {type: string}}
    AccessName: {type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'}
    IdentityName:
      description: A person who has signed in by the grants of an issuer has the name `ISSUER:NAME`.
      type: string
      maxLength: 63
      pattern: "^[a-z0-9][a-z0-9._-]{0,62}(:[A-Za-z0-9._@+|'~-]{1,61})?$"
    ByIdentity: {description: The authenticated identity that made the change. Omitted for anonymous clients and for the cluster itself., type: string}
    Verb: {type: string, enum: [read, write, acquire, break, quota, schema, history, backup]}
    Rule:
      description: '`app/` covers all names under it, `app` covers only that name, and `*` covers everything. `${identity}` stands for the name of the caller''s identity.'
      oneOf:
        - $ref: '#/components/schemas/RuleOfConfig'
        - $ref: '#/components/schemas/RuleOfLocks'
        - $ref: '#/components/schemas/RuleOfMembers'
    RuleOfConfig:
      type: object
      additionalProperties: false
      required: [config, allow]
      properties:
        config: {description: 'A key or prefix. The verbs are read, write, history, quota and schema, and backup for `*`.', type: string, minLength: 1, maxLength: 2048}
        allow: {type: array, minItems: 1, maxItems: 16, items: {$ref: '#/components/schemas/Verb'}}
    RuleOfLocks:
      type: object
      additionalProperties: false
      required: [locks, allow]
      properties:
        locks: {description: 'A lock name or prefix. The verbs are read, acquire and break.', type: string, minLength: 1, maxLength: 400}
        allow: {type: array, minItems: 1, maxItems: 16, items: {$ref: '#/components/schemas/Verb'}}
    RuleOfMembers:
      type: object
      additionalProperties: false
      required: [members]
      properties:
        members: {description: '`write` includes `read`.', type: string, enum: [read, write]}
    PolicyToSet:
      type: object
      additionalProperties: false
      properties:
        name: {description: Must match the name in the path., type: string}
        operator: {description: 'Grants administrator rights, which allow everything. It is required with `rules` if the policy has these rights.', type: boolean}
        rules: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/Rule'}}
        limits: {description: 'The default limits of the policy''s identities.', allOf: [{$ref: '#/components/schemas/IdentityLimits'}]}
        revision: {description: Ignored. Use If-Match for a conditional update.}
    Policy:
      type: object
      required: [name, operator, rules, revision]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
        operator: {type: boolean}
        rules: {type: array, items: {$ref: '#/components/schemas/Rule'}}
        limits: {$ref: '#/components/schemas/IdentityLimits'}
        revision: {$ref: '#/components/schemas/Revision'}
    PolicyList:
      type: object
      required: [revision, policies]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        policies: {type: array, items: {$ref: '#/components/schemas/Policy'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    IdentityLimits:
      description: 'An omitted field sets no limit.'
      type: object
      additionalProperties: false
      properties:
        rate: {description: 'The rate limit, in requests per second on each member.', type: integer, minimum: 1, maximum: 1000000000}
        sessions: {type: integer, minimum: 1, maximum: 1000000000}
        idempotency_keys: {type: integer, minimum: 1, maximum: 1000000000}
        waits: {description: The maximum number of entries in lock queues., type: integer, minimum: 1, maximum: 1000000000}
        streams: {description: The maximum number of watches and long polls on each member., type: integer, minimum: 1, maximum: 1000000000}
        locks: {description: The maximum number of held locks and entries in lock queues together., type: integer, minimum: 1, maximum: 1000000000}
        lock_bytes: {description: 'The maximum size of the names and metadata of sessions, locks, waits and lock-delays.', type: integer, minimum: 1, maximum: 1000000000}
        lock_delays: {description: 'The maximum number of running lock-delays, plus locks and waits of sessions that have a lock-delay.', type: integer, minimum: 1, maximum: 1000000000}
        clients: {description: The maximum number of client ids of sequenced idempotency keys., type: integer, minimum: 1, maximum: 1000000000}
        tokens: {description: The maximum number of access tokens., type: integer, minimum: 1, maximum: 1000000000}
        registrations: {description: The maximum number of Consul services and checks on each member., type: integer, minimum: 1, maximum: 1000000000}
    EffectiveLimits:
      description: "The limits in effect: the identity's own, or else the highest that one of its policies sets."
      allOf: [{$ref: '#/components/schemas/IdentityLimits'}]
    IdentityUsage:
      description: The current use of each limited resource. `streams` and `registrations` count only the member that responds.
      type: object
      required: [sessions, idempotency_keys, waits, streams, locks, lock_bytes, lock_delays, clients, tokens, registrations]
      properties:
        sessions: {type: integer}
        idempotency_keys: {type: integer}
        waits: {type: integer}
        streams: {type: integer}
        locks: {type: integer}
        lock_bytes: {type: integer}
        lock_delays: {type: integer}
        clients: {type: integer}
        tokens: {type: integer}
        registrations: {type: integer}
    IdentityToSet:
      type: object
      additionalProperties: false
      properties:
        name: {description: Must match the name in the path., type: string}
        policies: {type: array, maxItems: 16, items: {$ref: '#/components/schemas/AccessName'}}
        certificates: {type: array, maxItems: 16, items: {type: string, maxLength: 256, pattern: '^(uri|dns|cn):.+$'}}
        limits: {$ref: '#/components/schemas/IdentityLimits'}
        effective_limits: {description: Ignored.}
        usage: {description: Ignored.}
        revision: {description: Ignored. Use If-Match for a conditional update.}
    Identity:
      type: object
      required: [name, policies, certificates, limits, revision]
      properties:
        name: {$ref: '#/components/schemas/IdentityName'}
        policies: {type: array, items: {$ref: '#/components/schemas/AccessName'}}
        certificates: {type: array, items: {type: string}}
        limits: {$ref: '#/components/schemas/IdentityLimits'}
        issuer: {description: 'For a person, the name of the issuer.', type: string}
        subject: {description: 'For a person, the `sub` claim of the JWT.', type: string}
        effective_limits: {$ref: '#/components/schemas/EffectiveLimits'}
        usage: {$ref: '#/components/schemas/IdentityUsage'}
        revision: {$ref: '#/components/schemas/Revision'}
    IdentityList:
      type: object
      required: [revision, identities]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        identities: {type: array, items: {$ref: '#/components/schemas/Identity'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    TokenId: {type: string, pattern: '^[0-9a-f]{16}$'}
    TokenToMake:
      type: object
      additionalProperties: false
      required: [identity]
      properties:
        identity: {$ref: '#/components/schemas/AccessName'}
        ttl:
          description: 1s to ten years. By default the access token never expires.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        note: {type: string, maxLength: 256}
    Invitation:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {description: The name of the joining member., type: string, pattern: '^[a-z0-9-]{1,63}$'}
    TokenMade:
      type: object
      required: [id, revision]
      properties:
        id: {$ref: '#/components/schemas/TokenId'}
        token: {description: 'The secret to send in `Authorization: Bearer`.', type: string}
        identity: {$ref: '#/components/schemas/AccessName'}
        invites: {type: string}
        revision: {$ref: '#/components/schemas/Revision'}
    AccessToken:
      type: object
      required: [id, note, created_at]
      properties:
        id: {$ref: '#/components/schemas/TokenId'}
        identity: {$ref: '#/components/schemas/IdentityName'}
        invites: {description: 'For a join token, the name of the joining member.', type: string}
        note: {type: string}
        created_at: {type: string, format: date-time}
        expires_in: {$ref: '#/components/schemas/Duration'}
        used_at: {description: 'The time of the last use, which may have been up to five minutes later.', type: string, format: date-time}
        issuer: {description: 'For a token from a sign-in, the name of the issuer.', type: string}
        subject: {description: 'For a token from a sign-in, the `sub` claim of the JWT.', type: string}
        replaces: {description: The token that this one was rotated from., allOf: [{$ref: '#/components/schemas/TokenId'}]}
    Rotation:
      type: object
      additionalProperties: false
      properties:
        grace:
          description: How long the presented token stays valid, from 0s to 24h. The default is 10m.
          allOf: [{$ref: '#/components/schemas/Duration'}]
    SignIn:
      type: object
      additionalProperties: false
      required: [jwt]
      properties:
        jwt: {description: A signed JWT of at most 16 KiB., type: string}
    SignedIn:
      type: object
      required: [token, id, identity, expires_in, revision]
      properties:
        token: {description: 'The secret to send in `Authorization: Bearer`.', type: string}
        id: {$ref: '#/components/schemas/TokenId'}
        identity: {$ref: '#/components/schemas/IdentityName'}
        expires_in: {$ref: '#/components/schemas/Duration'}
        revision: {$ref: '#/components/schemas/Revision'}
    KeySet:
      description: A JWK Set (RFC 7517) of public keys. Unusable keys are ignored, and private or symmetric keys are rejected.
      type: object
      required: [keys]
      properties:
        keys: {type: array, minItems: 1, items: {type: object, additionalProperties: true}}
    ClaimRule:
      description: A rule needs a claim pattern, or a claim in its identity.
      type: object
      additionalProperties: false
      required: [identity]
      properties:
        claims:
          description: Up to 8 patterns by the name or the JSON Pointer of a claim. In a pattern, `*` matches any text.
          type: object
          additionalProperties: {type: string}
        identity: {description: 'The name of an identity, in which `${CLAIM}` stands for the value of that claim.', type: string}
    PolicyGrant:
      description: Gives a policy to each person whose JWT matches all the claims.
      type: object
      additionalProperties: false
      required: [claims, policy]
      properties:
        claims:
          description: 1 to 8 patterns as in a rule, of at most 1,024 bytes together.
          type: object
          additionalProperties: {type: string}
        policy: {$ref: '#/components/schemas/AccessName'}
    IssuerToSet:
      description: An issuer needs at least one rule or grant.
      type: object
      additionalProperties: false
      required: [issuer, audience]
      properties:
        name: {description: Must match the name in the path., type: string}
        issuer: {description: The value of the `iss` claim., type: string, minLength: 1, maxLength: 512}
        audience: {description: A value that the `aud` claim must contain., type: string, minLength: 1, maxLength: 512}
        keys: {$ref: '#/components/schemas/KeySet'}
        keys_url:
          description: >-
            The HTTPS URL of a JWK Set or of an OpenID discovery document, from which the members keep the keys
            current. Without it, `keys` is required. With it, the content of `keys` is ignored, and the request
            fetches the keys if `keys` is absent, or if `issuer`, `keys_url` or `keys_ca` changes. Needs format level 9.
          type: string
          maxLength: 512
        keys_ca: {description: 'The PEM certificates to trust for `keys_url`, instead of the system''s CAs.', type: string, maxLength: 16384}
        rules: {description: The first rule that matches decides., type: array, maxItems: 64, items: {$ref: '#/components/schemas/ClaimRule'}}
        grants:
          description: A JWT that matches no rule signs in as a person, with the policies of all grants that it matches. Needs format level 9.
          type: array
          maxItems: 256
          items: {$ref: '#/components/schemas/PolicyGrant'}
        name_claim: {description: 'The name or JSON Pointer of the claim that names a person. The default is `sub`.', type: string, minLength: 1, maxLength: 512}
        token_ttl:
          description: The lifetime of the issued access tokens, from 1s to 24h. The default is 15m.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        revision: {description: Ignored. Use If-Match for a conditional update.}
    Issuer:
      type: object
      required: [name, issuer, audience, keys, rules, token_ttl, revision]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
        issuer: {type: string}
        audience: {type: string}
        keys: {$ref: '#/components/schemas/KeySet'}
        keys_url: {type: string}
        keys_ca: {type: string}
        rules: {type: array, items: {$ref: '#/components/schemas/ClaimRule'}}
        grants: {type: array, items: {$ref: '#/components/schemas/PolicyGrant'}}
        name_claim: {type: string}
        token_ttl: {$ref: '#/components/schemas/Duration'}
        revision: {$ref: '#/components/schemas/Revision'}
    IssuerList:
      type: object
      required: [revision, issuers]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        issuers: {type: array, items: {$ref: '#/components/schemas/Issuer'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    TokenList:
      type: object
      required: [revision, tokens]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        tokens: {type: array, items: {$ref: '#/components/schemas/AccessToken'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    Access:
      description: '`effective_limits` and `usage` are omitted without access control, and for an anonymous caller without permissions.'
      type: object
      required: [enabled, narrowed, identity, proof, operator, policies]
      properties:
        enabled: {type: boolean}
        narrowed: {description: 'Whether anonymous access is restricted. If it is, an unknown access token gets 401.', type: boolean}
        identity: {type: string}
        proof: {description: 'The caller''s credential: `token ID`, `token ID (issuer NAME, subject SUBJECT)`, `certificate NAME`, `socket` or `none`.', type: string}
        operator: {type: boolean}
        policies: {type: array, items: {$ref: '#/components/schemas/AccessName'}}
        effective_limits: {$ref: '#/components/schemas/EffectiveLimits'}
        usage: {$ref: '#/components/schemas/IdentityUsage'}
    AccessEnabled:
      type: object
      required: [enabled, changed, revision]
      properties:
        enabled: {type: boolean, const: true}
        changed: {description: Whether this request enabled access control., type: boolean}
        revision: {$ref: '#/components/schemas/Revision'}
    AccessChanged:
      type: object
      required: [name, revision, sessions_ended]
      properties:
        name: {description: 'The name of the policy, identity or issuer, or the id of the token.', type: string}
        ignored_keys: {description: 'The keys of an issuer that are unusable, each with the reason.', type: array, items: {type: string}}
        revision: {$ref: '#/components/schemas/Revision'}
        also_revoked: {description: 'Revoking a token revokes its whole rotation chain. This is the id of the newest other token of it.', type: string}
        sessions_ended: {description: 'The number of sessions that were closed or asked to stop, including those without a TTL whose identity lost its last credential.', type: integer}
    Verdict:
      type: object
      required: [identity, allowed, revision]
      properties:
        identity: {type: string}
        allowed: {type: boolean}
        policy: {description: The policy that grants the permission., type: string}
        rule: {description: The rule that grants the permission. Omitted for an administrator policy., allOf: [{$ref: '#/components/schemas/Rule'}]}
        detail: {description: The permission that is missing., type: string}
        revision: {$ref: '#/components/schemas/Revision'}
    PastErased:
      type: object
      required: [key, erased, revision]
      properties:
        key: {$ref: '#/components/schemas/KeyName'}
        erased: {description: The number of erased values., type: integer}
        revision: {$ref: '#/components/schemas/Revision'}
    Problem:
      type: object
      description: An error response in the format of RFC 9457.
      required: [type, title, status, detail, code, retryable, request_id]
      properties:
        type: {type: string, examples: ['urn:gavel:problem:lock-held']}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string, examples: [lock-held]}
        retryable: {description: 'Whether the same request may succeed later, with a new Idempotency-Key if it had one. Never true with `repeated`.', type: boolean}
        repeated: {description: This is the stored response to the first attempt with this Idempotency-Key. It describes the state at that time., type: boolean, const: true}
        request_id: {type: string}
        holders: {description: The oldest holder., type: array, items: {$ref: '#/components/schemas/Holder'}}
        holder_count: {type: integer}
        position: {type: integer}
        asked_to_let_go: {description: 'With `session-not-found` from a keep-alive, if the session was asked to stop.', allOf: [{$ref: '#/components/schemas/AskedToLetGo'}]}
        lock: {description: 'The lock that caused the error, if the request named several.', allOf: [{$ref: '#/components/schemas/Name'}]}
        lock_limit: {description: 'With `limit-mismatch`: the current limit, or 0 for none.', type: integer}
        cycle:
          description: 'With `deadlock`: up to 16 waits of the cycle. Each session is blocked by the next, and the last by the first.'
          type: array
          items:
            type: object
            required: [session, lock]
            properties:
              session: {$ref: '#/components/schemas/SessionId'}
              lock: {$ref: '#/components/schemas/Name'}
        cycle_length: {description: 'With `deadlock`: the number of waits in the cycle.', type: integer}
        token: {$ref: '#/components/schemas/Token'}
        label: {$ref: '#/components/schemas/RunLabel'}
        state: {description: 'With `already-run`: the state of the label''s latest run, which has `token`.', allOf: [{$ref: '#/components/schemas/RunState'}]}
        exit_code: {$ref: '#/components/schemas/ExitCode'}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision: {$ref: '#/components/schemas/Revision'}
        key: {description: 'With `compacted`, the key whose history is missing. With `key-is-ephemeral` or `schema-violation`, the key being written.', type: string}
        blocking_keys: {description: 'With a refused rollback: up to 100 keys to list in `except`.', type: array, items: {type: string}}
        limit: {type: string}
        retained_ms: {description: 'With `idempotency-key-expired`: the write was not executed in this many milliseconds before the rejection.', type: integer}
        most: {description: 'With `too-much-at-once`: the maximum allowed.', type: integer}
        deleted: {description: 'A recursive delete removed at least this many keys before it stopped.', type: integer}
        quota:
          description: With `quota-exceeded`.
          type: object
          required: [prefix, what, limit, used, asked]
          properties:
            prefix: {description: Empty for the whole cluster., type: string}
            what: {type: string, enum: [bytes, keys, sessions]}
            limit: {type: integer}
            used: {type: integer}
            asked: {description: The amount requested in addition to the current usage., type: integer}
        schema:
          description: With `schema-violation`.
          type: object
          required: [prefix, revision]
          properties:
            prefix: {type: string}
            revision: {$ref: '#/components/schemas/Revision'}
        violations: {$ref: '#/components/schemas/Violations'}
        keys_checked: {description: With `schema-conflict`., type: integer}
        complete: {description: 'With `schema-conflict`: whether every key was checked.', type: boolean}
        conflicts: {$ref: '#/components/schemas/Conflicts'}
        epoch: {description: The newest epoch., type: integer}
        reason: {description: 'With `members-refused`, `access-refused` and `forbidden`.', type: string}
        identity: {description: 'With `forbidden`: the caller''s identity.', type: string}
        missing:
          description: 'With `forbidden`: the missing permission. Any one of the verbs is sufficient.'
          type: object
          required: [realm, verbs]
          properties:
            realm: {type: string, enum: [config, locks, members]}
            verbs: {type: array, items: {$ref: '#/components/schemas/Verb'}}
            name: {type: string}
            prefix: {type: string}
        plan: {$ref: '#/components/schemas/MemberPlan'}
        has_begun: {description: 'With `upgrade-blocked`, and with `outcome-unknown` from `POST /v1/upgrade`: whether finalising the upgrade has already started. If it has, do not roll back any member.', type: boolean}
        obstacles:
          description: With `upgrade-blocked`.
          type: array
          items:
            type: object
            required: [code, detail, remedy]
            properties:
              code: {type: string, enum: [not-in-touch, old-program, cannot-write, members-change]}
              detail: {type: string}
              remedy: {type: string}
              member_id: {$ref: '#/components/schemas/MemberId'}
