openapi: 3.1.0
info:
  title: Gavel
  version: 0.1.0
  summary: Locks and configuration, replicated.
  description: |
    Any member answers any request. HEAD is answered wherever GET is, and OPTIONS everywhere.
    Every response carries Gavel-Revision, Gavel-Leader and X-Request-Id. docs/http-api.md tells
    the conventions. Where access control is on, `x-needs` says which right an operation takes.
    A flag in a query is `true` or `false`, in upper or lower case.
servers:
  - url: /
    description: The member that serves this document. A generated client has to be given a member's address.
security:
  - {}
  - token: []
  - certificate: []
tags:
  - name: sessions
    description: A client's life in the cluster. What is bound to a session goes when it ends.
  - name: locks
    description: Who may do what only one may do, in which order others come, and a token that tells them apart.
  - name: config
    description: Keys and their values, any bytes, each change with a revision.
  - name: watches
    description: Changes as they happen, each once, in order.
  - name: members
    description: Who the members are, who votes, who leads.
  - name: access
    description: Identities, their tokens, and the policies that say what they may do.
  - name: operations
    description: How a member is, and this document.

paths:
  /v1/sessions:
    post:
      tags: [sessions]
      operationId: openSession
      x-needs: '`acquire` on some lock, or `write` on some key.'
      summary: Make a session.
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
          description: The session, with a full TTL before it; of a repeat with what is left of it. Of one that has ended meanwhile `id` and `expires_in` alone.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`acquire` on some lock, or `write` on some key. It shows own sessions, and all with `read` on all locks.'
      summary: List the sessions, oldest first.
      parameters:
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
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, sessions]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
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
      x-needs: 'The own session, one of anonymous for whoever may have sessions, or `read` on all locks.'
      summary: One session, with the locks it holds and waits for.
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
      x-needs: 'The own session, or an operator. One of anonymous takes the rights to all its locks, waits and keys.'
      summary: End a session. Its locks are released, its waits end.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '204':
          description: Ended.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'The own session, or one of anonymous for whoever may have sessions.'
      summary: Give the session a full TTL, counted from when the request was sent.
      description: |
        The answer tells which locks the session holds, as of the answering member, which may lag. It leaves
        that out when the member does not know the session yet, or the caller may not see all of it.
        A session that was asked to let go gets 404.
      responses:
        '200':
          description: Confirmed by the leader.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
                    description: The first 1,024 locks that it holds.
                    type: array
                    items:
                      type: object
                      required: [name, token]
                      properties:
                        name: {$ref: '#/components/schemas/Name'}
                        token: {$ref: '#/components/schemas/Token'}
                  held_count: {description: With `held`., type: integer}
                  revision:
                    description: As of which `held` was read. It says nothing of a lock that was granted later.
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
      x-needs: 'The own session, or an operator. One of anonymous takes the rights to all its locks, waits and keys.'
      summary: End a session, the same as the DELETE. A page that closes can send only a POST.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '204':
          description: Ended.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: List locks that are held, waited for, or remembered for their last release.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
        - $ref: '#/components/parameters/Prefix'
        - name: waited
          in: query
          description: Only the locks that somebody waits for.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: One page, in order of the names, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
                          description: The first 16, the longest first.
                          type: array
                          items: {$ref: '#/components/schemas/Holder'}
                        holder_count: {type: integer}
                        queue_length: {type: integer}
                        delay: {$ref: '#/components/schemas/LockDelay'}
                        waited_since: {description: By the first in the queue., type: string, format: date-time}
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
      summary: Acquire several locks, all or none.
      description: |
        Granted in one slot, under one token. While it waits it has a place in the queue of each
        lock, and is granted all of them once it is at the front of each and each is free for it;
        whoever comes behind it in one of these queues waits, too.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcquireLocks'}
            example: {session: s123, locks: [{name: a}, {name: b, mode: shared}], wait: 30s}
      responses:
        '200':
          description: The session held them already, by one grant; the same token.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeldTogether'}
        '201':
          description: Granted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeldTogether'}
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
      summary: Acquire a lock, waiting in its queue if need be.
      parameters:
        - name: wait
          in: query
          description: How long to wait for the lock, at most 10m. 0 or absent never queues.
          schema: {$ref: '#/components/schemas/Duration'}
        - name: ttl
          in: query
          description: |
            1s to 24h: makes a session with this time to live, for a body without one. It ends with
            the lock's release, and at once if the lock is not got; its time begins with the grant.
          schema: {$ref: '#/components/schemas/Duration'}
        - name: leave_after
          in: query
          description: |
            1s to 10m: the place in the queue is given up when no request for it was open for so long.
            Without it the place stays until `wait` is over. It needs format level 5, else 409 `needs-level`.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcquireLock'}
            example: {session: s123}
      responses:
        '200':
          description: The session held it already; the same token.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Held'}
        '201':
          description: Granted.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Held'}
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
      x-needs: 'The own session, or one of anonymous with `acquire` on the lock. With `force`, `break` on the lock.'
      summary: Release a lock, or leave its queue.
      parameters:
        - name: session
          in: query
          description: Whose lock or place in the queue. This, `token` or `force` is needed.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: token
          in: query
          description: The fencing token of the grant; with `session` where several hold the lock under it.
          schema: {$ref: '#/components/schemas/Token'}
        - name: force
          in: query
          description: An operator takes the lock from all its holders, or from those whom `session` and `token` name. Without those two it also ends a lock-delay.
          schema: {type: boolean, default: false}
        - name: ask_first
          in: query
          description: |
            With `force`, the holders are asked to let go, and the answer is 202. Their sessions get 404 for
            keep-alives and acquires from then on, and keep their locks until they let go or lapse. It ends no
            lock-delay. It needs format level 5, else 409 `needs-level`.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: reason
          in: query
          description: Why, needed with `force`; shown as `comment` of the last release.
          schema: {type: string, minLength: 1, maxLength: 256}
        - name: author
          in: query
          description: With `force`, who does it, in words; nobody checks it.
          schema: {type: string, maxLength: 256}
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Released, or the queue left.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
          description: With `ask_first`, the holders were asked to let go. They still hold the lock.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema:
                type: object
                required: [asked, revision]
                properties:
                  asked: {type: boolean, const: true}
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
    get:
      tags: [locks]
      operationId: explainLock
      x-needs: '`read` on the lock. With `token`, `acquire` will do.'
      summary: Who holds the lock, who waits for it, and how it was last let go. Or, with `token`, whether that token is live.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - name: token
          in: query
          description: 200 if this is the live token, 409 `stale-token` if not.
          schema: {$ref: '#/components/schemas/Token'}
        - name: session
          in: query
          description: With `token`, whether this very session holds the lock with it.
          schema: {$ref: '#/components/schemas/SessionId'}
      responses:
        '200':
          description: The lock. One that nobody ever held is free.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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

  /v1/config:
    get:
      tags: [config]
      operationId: listKeys
      x-needs: '`read` on some key with the prefix, and `history` for an old revision.'
      summary: List keys with their values, now or as of a revision.
      description: |
        All pages are read as of the revision of the first one. Once what keys were then is not known
        any more, the next page is 410 `compacted`. A page as of the past may hold fewer keys than
        `limit`, or none, and be followed by another.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
        - $ref: '#/components/parameters/Prefix'
        - name: keys_only
          in: query
          description: Leave the values out.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/AtRevision'
        - $ref: '#/components/parameters/Values'
        - name: delimiter
          in: query
          description: |
            One level of the tree: keys with another slash behind the prefix stand together in `folders`. Each
            page is then read at its own revision. Not with `revision`.
          schema: {type: string, enum: [/]}
      responses:
        '200':
          description: One page, in order of the keys.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
                    description: With `delimiter`. They count towards `limit`, and a page has 256 at most.
                    type: array
                    items:
                      type: object
                      required: [prefix]
                      properties:
                        prefix: {description: It ends with the slash., type: string}
                        keys: {description: 'Below it, if the caller may read all of them.', type: integer}
                  next_cursor: {$ref: '#/components/schemas/Cursor'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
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
      x-needs: '`read` on the key, and `history` for an old revision.'
      summary: The value as it was put, or a JSON view of it.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - name: meta
          in: query
          description: Answer a JSON view instead of the value.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: wait
          in: query
          description: |
            With If-None-Match, wait until the key differs from what that names, with `*` until it is gone;
            304 when the time is up. At most 10m.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/AtRevision'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: The value, under the Content-Type that it was put with. With `meta` it is an Item as JSON.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Content-Type-Options: {description: 'nosniff, of a value.', schema: {type: string}}
            Content-Security-Policy: {description: 'sandbox, of a value.', schema: {type: string}}
            ETag: {$ref: '#/components/headers/ETag'}
            Last-Modified: {$ref: '#/components/headers/LastModified'}
            Gavel-Create-Revision: {$ref: '#/components/headers/Number'}
            Gavel-Version: {$ref: '#/components/headers/Number'}
            Gavel-Author: {description: Absent when not given., schema: {type: string}}
            Gavel-Identity: {description: 'That made the change, unless it was anonymous.', schema: {type: string}}
            Gavel-Reason: {description: Absent when not given., schema: {type: string}}
            Gavel-Session: {description: Of an ephemeral key., schema: {$ref: '#/components/schemas/SessionId'}}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            '*/*': {schema: {type: string, format: binary}}
        '304':
          description: The key is at a revision named in If-None-Match.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            ETag: {$ref: '#/components/headers/ETag'}
            Last-Modified: {$ref: '#/components/headers/LastModified'}
            Gavel-Create-Revision: {$ref: '#/components/headers/Number'}
            Gavel-Version: {$ref: '#/components/headers/Number'}
            Gavel-Author: {description: Absent when not given., schema: {type: string}}
            Gavel-Identity: {description: 'That made the change, unless it was anonymous.', schema: {type: string}}
            Gavel-Reason: {description: Absent when not given., schema: {type: string}}
            Gavel-Session: {description: Of an ephemeral key., schema: {$ref: '#/components/schemas/SessionId'}}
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
      summary: Set the value. A JSON content type is checked to be JSON.
      parameters:
        - name: session
          in: query
          description: |
            The key is ephemeral: it is deleted by the command that ends this session. Without it the
            key is an ordinary one from now on, whatever it was.
          schema: {$ref: '#/components/schemas/SessionId'}
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      requestBody:
        required: true
        description: |
          The value, 0 bytes to 1 MiB; kept with its Content-Type, which may be any, `application/json` too.
          Without one, or with `*/*`, it is kept as `application/octet-stream`. A Content-Encoding is refused.
        content:
          # Text comes first and JSON is not listed, or generated clients would send a Blob as `{}`.
          text/plain; charset=utf-8: {schema: {type: string}}
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        '200':
          description: The key was there.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WasPut'}
        '201':
          description: The key is new.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`write` on all that it may delete, and `read` for a condition.'
      summary: Delete the key, or, with `recursive`, the key and all keys below it.
      parameters:
        - name: recursive
          in: query
          description: |
            Delete the key itself and every key that begins with its name and a '/', at one revision.
            At most 10,000 keys, else 409 `too-much-at-once`. Not with If-Match or If-None-Match.
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/GavelLock'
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
          content:
            application/json:
              schema:
                type: object
                required: [key, revision]
                properties:
                  key: {$ref: '#/components/schemas/Name'}
                  revision: {$ref: '#/components/schemas/Revision'}
                  deleted: {description: How many keys; of a recursive delete., type: integer}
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
      x-needs: '`read` on the key, and `history` for an old revision.'
      summary: The changes of a key, newest first; or, with `from`, how it differs between two revisions.
      parameters:
        - name: key
          in: query
          description: Whose history it is.
          required: true
          schema: {$ref: '#/components/schemas/Name'}
        - name: keys_only
          in: query
          description: Leave the values out of the list.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: from
          in: query
          description: Compare the key as of this revision with what it was as of `to`. There are no pages then.
          schema: {$ref: '#/components/schemas/Revision'}
        - name: to
          in: query
          description: With `from`; now when absent. It may lie before `from`.
          schema: {$ref: '#/components/schemas/Revision'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/CursorInQuery'
      responses:
        '200':
          description: One page of changes, or the difference.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator.'
      summary: Forget all values that a key had before its present one.
      description: |
        Watches cannot resume from before the last of these values any more.
      parameters:
        - name: key
          in: query
          description: Whose past it is.
          required: true
          schema: {$ref: '#/components/schemas/Name'}
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Erased.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PastErased'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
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
      x-needs: '`read` and `write` on all its keys, and `history` for an old revision.'
      summary: Bring a key, or all keys with a prefix, back to what they were at a revision, in one change.
      parameters:
        - name: dry_run
          in: query
          description: Change nothing; answer what would be changed.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/GavelLock'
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
          description: Done, all of it; or, of a dry run, what would be.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RolledBack'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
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

  /v1/transactions:
    post:
      tags: [config]
      operationId: transact
      x-needs: 'What each condition and each operation of both branches needs.'
      summary: Compare, and put, delete and get keys, all at one revision.
      description: |
        If every condition in `if` holds, what stands in `then` is done, else what stands in `else`:
        all of it, or nothing, with a problem. Operations are done in order; a get sees what those
        before it did. At most 128 conditions and operations in all.
      parameters:
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/GavelLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Author'
        - $ref: '#/components/parameters/Reason'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Transaction'}
            example: {if: [{key: a, exists: true}, {lock: deploy, token: 9}], then: [{put: {key: a, value: {n: 1}}}, {get: {key: c}}]}
      responses:
        '200':
          description: One branch was done, `then` or `else`.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: List the schemas, without their texts.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: All of them, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: The schema of that very prefix.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: As it was set.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`schema` on the prefix, and `read` unless it is forced.'
      summary: Set the schema that values of keys with the prefix have to fit, unless one that is there does not.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - name: check
          in: query
          description: Only look at what is there, and set nothing.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
        - name: force
          in: query
          description: Set it without a look at what is there.
          schema: {type: boolean, default: false}
      requestBody:
        required: true
        description: A JSON Schema of draft-07 or 2020-12, at most 64 KiB.
        content:
          application/schema+json: {schema: {}}
      responses:
        '200':
          description: Set; or, with `check`, what was found.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/RuleSet'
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
      summary: Remove it.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Done.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: List the quotas, that of everything first, and how much of each is in use.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: All of them, read at one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`quota` on everything.'
      summary: Set the quota of everything, in place of the one there was.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QuotaBounds'}
      responses:
        '200':
          description: Done.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`quota` on everything.'
      summary: Remove the quota of everything. The limits of the state are left.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Done.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Set the quota of the keys with the prefix, in place of the one there was.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QuotaBoundsOfPrefix'}
      responses:
        '200':
          description: Done.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Remove it.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Done.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: '`read` on some of what it asks for.'
      summary: Changes as they happen, as Server-Sent Events or, with `wait`, as one JSON document.
      description: |
        At least one of `prefix`, `key`, `locks` and `members` is needed; the first three may be
        repeated. Events are `put`, `delete`, `lock`, `member`, `bookmark`, `reset` and `access`; `id` is a
        position, a revision and the history that it counts in, and stands only on the last event of
        a revision.
      parameters:
        - $ref: '#/components/parameters/WatchedPrefixes'
        - $ref: '#/components/parameters/WatchedKeys'
        - $ref: '#/components/parameters/WatchedLocks'
        - $ref: '#/components/parameters/WatchedMembers'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Snapshot'
        - name: wait
          in: query
          description: Answer one JSON document, at once if there is something, else within this time (at most 10m).
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/Values'
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200':
          description: The stream, or the events after `since`.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {description: no-store; of a stream., schema: {type: string}}
            X-Accel-Buffering: {description: no; of a stream., schema: {type: string}}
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
                    description: The same and the history, `since` of the next request.
                    allOf: [{$ref: '#/components/schemas/Position'}]
            text/event-stream:
              schema:
                description: Each event as StreamEvent says.
                type: string
                contentSchema: {$ref: '#/components/schemas/StreamEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/events:
    get:
      tags: [watches]
      operationId: streamEvents
      x-needs: '`read` on some of what it asks for.'
      summary: The stream of `/v1/watch`, for generated clients and for `onmessage` of an EventSource.
      description: |
        Its events have no names: the data of each has the kind as `event`. The stream begins with
        `retry: 500`. At least one of `prefix`, `key`, `locks` and `members` is needed.
      parameters:
        - $ref: '#/components/parameters/WatchedPrefixes'
        - $ref: '#/components/parameters/WatchedKeys'
        - $ref: '#/components/parameters/WatchedLocks'
        - $ref: '#/components/parameters/WatchedMembers'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Snapshot'
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200':
          description: The stream.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {description: no-store., schema: {type: string}}
            X-Accel-Buffering: {description: no., schema: {type: string}}
          content:
            text/event-stream:
              schema: {$ref: '#/components/schemas/StreamEvent'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/pulse:
    get:
      tags: [watches]
      operationId: getPulse
      x-needs: '`read` on something. `health` needs `read` on members, and `changed` is only about what may be read.'
      summary: That something has changed, and how members and holders are, as Server-Sent Events.
      description: |
        For those who show the state to people. Events are `beat`, `changed`, `health`, `leases` and
        `access`. None has an `id`, for there is nothing to resume. The first `changed` comes at once:
        whoever reads after it is told of later changes.
      parameters:
        - name: prefix
          in: query
          description: Keys that start with this; empty for all.
          schema: {type: array, items: {type: string}}
          explode: true
        - name: key
          in: query
          description: This key.
          schema: {type: array, items: {$ref: '#/components/schemas/Name'}}
          explode: true
        - name: locks
          in: query
          description: Locks whose names start with this; empty for all.
          schema: {type: array, items: {type: string}}
          explode: true
        - name: lock
          in: query
          description: This lock, and the leases of its first 16 holders.
          schema: {$ref: '#/components/schemas/Name'}
        - name: session
          in: query
          description: This session, what it holds and waits for, and its lease.
          schema: {$ref: '#/components/schemas/SessionId'}
        - name: members
          in: query
          description: Changes of the member set, and `health`.
          allowEmptyValue: true
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: The stream.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Accel-Buffering: {description: It is no., schema: {type: string}}
          content:
            text/event-stream:
              schema:
                description: Each event as PulseEvent says.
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
      x-needs: '`read` on something.'
      summary: The latest changes of keys and members, and locks that were lost or broken, without values.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Limit'
      responses:
        '200':
          description: The newest first, as far back as watches can resume.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Gavel-Partial: {$ref: '#/components/headers/Partial'}
          content:
            application/json:
              schema:
                type: object
                required: [revision, oldest_revision, events]
                properties:
                  revision: {$ref: '#/components/schemas/Revision'}
                  oldest_revision: {$ref: '#/components/schemas/Revision'}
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
      summary: The members, as this one knows them.
      responses:
        '200':
          description: The members of the epoch that governs and of those that will.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema:
                type: object
                required: [epoch, alpha, leader_id, members, pending]
                properties:
                  epoch: {type: integer}
                  alpha: {type: integer}
                  member_id: {description: The member whose view this is., type: integer}
                  leader_id: {description: '0: none is known.', type: integer}
                  members:
                    type: array
                    items: {$ref: '#/components/schemas/Member'}
                  pending:
                    description: Sets that are decided and do not govern yet, in order.
                    type: array
                    items:
                      type: object
                      required: [epoch, from_slot, voters, learners]
                      properties:
                        epoch: {type: integer}
                        from_slot: {$ref: '#/components/schemas/Revision'}
                        voters: {type: array, items: {$ref: '#/components/schemas/MemberId'}}
                        learners: {type: array, items: {$ref: '#/components/schemas/MemberId'}}
                  removed:
                    description: The last 64 members that were removed, the oldest first.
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
      x-needs: '`write` on members, or an invitation.'
      summary: Add a member. It is a learner; one that is to vote gets its vote once it has caught up.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
        - name: Gavel-Levels
          in: header
          description: The format levels that a program knows which registers itself. Without it, only level 1.
          schema: {type: string, pattern: '^[1-9][0-9]{0,4}-[1-9][0-9]{0,4}$'}
          example: 1-4
        - name: Prefer
          in: header
          description: With `registered-role` a member that joins keeps the role with which it was added. Other values are ignored.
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
          description: Of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberPlan'}
        '202':
          description: The member is decided on and may come.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Make these the voters. Other voters are removed, learners stay.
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
          description: The new set governs; or, of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: Decided, but the new voters cannot go on alone yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: One member, as this one knows it.
      responses:
        '200':
          description: The member.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Change the peer address that is recorded of a member.
      description: It holds at once and makes no new epoch. At format level 1 the answer is 409 `needs-level`.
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
                peer_address: {description: 'HOST:PORT, where the other members reach it.', type: string, maxLength: 256}
            example: {peer_address: 'db2:7500'}
      responses:
        '200':
          description: It is recorded; or, of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: Recorded, but an earlier change of voters is not settled yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Remove a member. Its number is never given out again.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new set governs; or, of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: Decided, but the new voters cannot go on alone yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Raise the cluster to the newest format level that this member knows.
      description: >-
        No member can go back to an older program afterwards. Every member must know the level and be heard from
        after the request, else the answer is 409 `upgrade-blocked` with the `obstacles`. Safe to repeat. After 504
        `outcome-unknown` the rise goes on by itself once one member has marked its directory.
      parameters:
        - $ref: '#/components/parameters/DryRun'
      responses:
        '200':
          description: The cluster is at that level; or, of a dry run, it can rise to it.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema:
                type: object
                required: [from_level, format_level, dry_run]
                properties:
                  from_level: {description: The level when the request came., type: integer}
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
      summary: Let another voter lead.
      description: >-
        Answered when it does. Without a member the leader chooses the one that is furthest among the
        others. Safe to repeat when `member_id` says who is to lead, or `instead_of` who is not.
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
          description: It leads.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Give a learner a vote.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new set governs; or, of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: Decided, but the new voters cannot go on alone yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Take the vote from a voter, or the wish for one from a learner.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/BasedOn'
        - $ref: '#/components/parameters/MemberAuthor'
        - $ref: '#/components/parameters/MemberReason'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: The new set governs; or, of a dry run, the plan.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: 
                oneOf:
                  - $ref: '#/components/schemas/MembersChanged'
                  - $ref: '#/components/schemas/MemberPlan'
        '202':
          description: Decided, but the new voters cannot go on alone yet.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Whether access control is on, and who the caller is.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: As of one revision.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator at the Unix socket. Once it is on, any operator.'
      summary: Switch access control on, for good. Anonymous keeps all its rights.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: It is on.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator, unless the caller asks about itself.'
      summary: Whether an identity may do something, and by which rule.
      parameters:
        - name: identity
          in: query
          description: The caller when absent.
          schema: {$ref: '#/components/schemas/AccessName'}
        - name: realm
          in: query
          description: What the verb is about.
          required: true
          schema: {type: string, enum: [config, locks, members]}
        - name: verb
          in: query
          description: One of that realm.
          required: true
          schema: {$ref: '#/components/schemas/Verb'}
        - name: name
          in: query
          description: A key or a lock. Empty, or with a slash at its end, it stands for all below it.
          schema: {type: string, maxLength: 400}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: Yes or no.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator.'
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
      x-needs: 'An operator.'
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
      x-needs: 'An operator.'
      summary: Make a policy, or replace it.
      parameters:
        - $ref: '#/components/parameters/Now'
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
          description: Replaced.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '201':
          description: Made.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
        default: {$ref: '#/components/responses/AnyProblem'}
    delete:
      tags: [access]
      operationId: removePolicy
      x-needs: 'An operator.'
      summary: Remove a policy that no identity has.
      parameters:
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
      x-needs: 'An operator.'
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
      - $ref: '#/components/parameters/AccessNameInPath'
    get:
      tags: [access]
      operationId: getIdentity
      x-needs: 'An operator.'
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
      x-needs: 'An operator.'
      summary: Make an identity, or replace it.
      parameters:
        - $ref: '#/components/parameters/Now'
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
          description: Replaced.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '201':
          description: Made.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator.'
      summary: Remove an identity and its tokens.
      parameters:
        - $ref: '#/components/parameters/Now'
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
      x-needs: 'An operator.'
      summary: List tokens and invitations, by id.
      parameters:
        - name: identity
          in: query
          description: Only its tokens.
          schema: {type: string}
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
            Link: {$ref: '#/components/headers/Link'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenList'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}
    post:
      tags: [access]
      operationId: createToken
      x-needs: 'An operator.'
      summary: Make a token.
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
          description: Made. Only this answer has the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '200':
          description: A repeat under the same Idempotency-Key, without the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      x-needs: 'An operator.'
      summary: Revoke a token or an invitation.
      parameters:
        - $ref: '#/components/parameters/Now'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '200':
          description: Revoked.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessChanged'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /v1/access/invitations:
    post:
      tags: [access]
      operationId: inviteMember
      x-needs: '`write` on members.'
      summary: Make a token that lets one data directory join under one name, within an hour.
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
          description: Made. Only this answer has the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TokenMade'}
        '200':
          description: A repeat under the same Idempotency-Key, without the secret.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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

  /v1/status:
    get:
      tags: [operations]
      operationId: getStatus
      x-needs: '`read` on members.'
      summary: What this member knows of itself.
      responses:
        '200':
          description: The status.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: What is wrong with the cluster and what to do, as far as this member can tell.
      responses:
        '200':
          description: Also when something is wrong.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: A consistent copy of the whole state.
      description: |
        Sent piece by piece from what this member has on its disk, as fast as it is taken; the client
        has ten minutes for each piece. The connection ends with it. What was acknowledged before it was
        asked for is in it, so the member writes its state first. With `consistency=stale` it is what
        this member has, and needs no leader. Two at once; one more is 503 `overloaded`.

        The form is the line `gavel-backup 1`, then frames: length and CRC-32C of the payload, 32 bits
        each, least significant byte first, and the payload, whose first byte is its kind. The last one
        (`E`) holds the number of the others and a digest of them: without it the copy is not complete.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinRevision'
      responses:
        '200':
          description: The copy. `Gavel-Revision` is that of the state in it.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
            X-Accel-Buffering: {description: It is no., schema: {type: string}}
          content:
            application/vnd.gavel.backup: {schema: {type: string, contentMediaType: application/vnd.gavel.backup}}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Problem'}
        '504': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /livez:
    get:
      tags: [operations]
      operationId: getLivez
      x-needs: 'Nothing. With `verbose`, `read` on members.'
      summary: Whether the member's core answers.
      parameters:
        - $ref: '#/components/parameters/Verbose'
      responses:
        '200':
          description: Alive.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Whether the member serves.
      parameters:
        - $ref: '#/components/parameters/Verbose'
      responses:
        '200':
          description: Ready.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: Metrics in the text format of Prometheus.
      responses:
        '200':
          description: The metrics.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: This document.
      security: []
      responses:
        '200':
          description: The document.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {application/yaml: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /openapi.json:
    get:
      tags: [operations]
      operationId: getOpenApiJson
      x-needs: 'Nothing.'
      summary: This document, as JSON.
      security: []
      responses:
        '200':
          description: The document.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
            Cache-Control: {$ref: '#/components/headers/CacheControl'}
          content: {application/json: {schema: {type: object, additionalProperties: true}}}
        '400': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/AnyProblem'}

  /:
    get:
      tags: [operations]
      operationId: getPage
      x-needs: 'Nothing.'
      summary: The page for people.
      security: []
      responses:
        '200':
          description: The page.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      summary: A file of the page. Their names may change with any release.
      security: []
      parameters:
        - name: file
          in: path
          required: true
          description: Its name.
          schema: {type: string, minLength: 1, examples: [gavel.css, main.js]}
          example: gavel.css
      responses:
        '200':
          description: The file.
          headers:
            Gavel-Revision: {$ref: '#/components/headers/Revision'}
            Gavel-Leader: {$ref: '#/components/headers/Leader'}
            X-Request-Id: {$ref: '#/components/headers/RequestId'}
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
      description: It decides over a certificate and the Unix socket. Without any proof the caller is `anonymous`.
    certificate:
      type: mutualTLS
      description: It speaks for the identity that lists its URI, else its DNS name, else its common name.

  parameters:
    AccessNameInPath:
      name: name
      in: path
      required: true
      description: Of the policy or identity.
      schema: {$ref: '#/components/schemas/AccessName'}
    Now:
      name: now
      in: query
      description: Also end the sessions that the change leaves without a right. Of a token, all sessions of its identity.
      schema: {type: boolean}
    SessionIdInPath:
      name: id
      in: path
      required: true
      description: The session, as it was named when it was made.
      schema: {$ref: '#/components/schemas/SessionId'}
    LockName:
      name: name
      in: path
      required: true
      description: The rest of the path, slashes included.
      schema: {$ref: '#/components/schemas/Name'}
    Key:
      name: key
      in: path
      required: true
      description: The rest of the path, slashes included.
      schema: {$ref: '#/components/schemas/Name'}
    RulePrefixInPath:
      name: prefix
      in: path
      required: true
      description: All the rest of the path, slashes included. Keys that begin with it, bytewise; it need not end with a segment.
      schema: {$ref: '#/components/schemas/RulePrefix'}
    Consistency:
      name: consistency
      in: query
      description: '`stale` answers at once from the state of this member.'
      schema: {type: string, enum: [linearizable, stale], default: linearizable}
    MinRevision:
      name: min_revision
      in: query
      description: Wait until this member has executed this revision (read your own writes anywhere).
      schema: {$ref: '#/components/schemas/Revision'}
    Limit:
      name: limit
      in: query
      description: Entries of a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    CursorInQuery:
      name: cursor
      in: query
      description: '`next_cursor` of the page before, in the same list; opaque.'
      schema: {$ref: '#/components/schemas/Cursor'}
    Prefix:
      name: prefix
      in: query
      description: Only names that start with this.
      schema: {type: string, maxLength: 400, default: ''}
    Verbose:
      name: verbose
      in: query
      description: Say what was looked at.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    MemberIdInPath:
      name: id
      in: path
      required: true
      description: The member's number.
      schema: {$ref: '#/components/schemas/MemberId'}
    DryRun:
      name: dry_run
      in: query
      description: Change nothing; answer what the change would do, as far as this member knows.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    Force:
      name: force
      in: query
      description: Change the members even where that is unsafe.
      schema: {type: boolean, default: false}
    BasedOn:
      name: epoch
      in: query
      description: Only if this is the number of the newest epoch, pending ones included; else 409 `epoch-mismatch`.
      schema: {type: integer, minimum: 1}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        Makes the write safe to retry: a repeat with the same key gets the first outcome. A lock, key or session
        that the first attempt gave and that is gone by then is not said to be there.

        A **plain key** is any text without the exact form below. It is kept for at least ten minutes, in a table that all clients share.

        A **sequenced key** has the form `gavel-seq.CLIENT.SEQUENCE.REVISION`. From format level 8 on, the cluster keeps
        one record for each client instead of one for each write, and never refuses such a key for lack of space.
        An older cluster treats it as a plain key. Send the same key with every attempt of one write.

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
      description: |
        As of this revision instead of now; exact, or 410 `compacted`. One that is yet to come: 409
        `future-revision`. In a list not another one than the cursor's, if there is one; of a key not
        together with `wait`.
      schema: {$ref: '#/components/schemas/Revision'}
    Values:
      name: values
      in: query
      description: Each value of the answer is in base64, whatever its content type, and so byte for byte. Of a watch only with `wait`.
      schema: {type: string, enum: [base64]}
    Author:
      name: Gavel-Author
      in: header
      description: Who makes the change, as the client says. UTF-8 without control characters.
      schema: {type: string, maxLength: 256}
    Reason:
      name: Gavel-Reason
      in: header
      description: Why. UTF-8 without control characters.
      schema: {type: string, maxLength: 256}
    MemberAuthor:
      name: Gavel-Author
      in: header
      description: Who changes the members. It is left out below format level 4, or if it or the reason is unfit for a key's.
      schema: {type: string}

    MemberReason:
      name: Gavel-Reason
      in: header
      description: Why; likewise.
      schema: {type: string}

    GavelLock:
      name: Gavel-Lock
      in: header
      description: |
        `NAME;token=N`, the name percent-encoded: the write is done only while the lock is held with
        that token, which is looked at when it is executed. Else 409 `stale-token`. With `;session=S`
        it is that session that must hold it: several that share a lock may have one token.
      schema: {type: string, pattern: '^([-A-Za-z0-9._~/!$&''()*+=:@]|%[0-9A-Fa-f]{2})+;[ \t]*(token=(0|[1-9][0-9]{0,15})([ \t]*;[ \t]*session=s[1-9][0-9]{0,15})?|session=s[1-9][0-9]{0,15}[ \t]*;[ \t]*token=(0|[1-9][0-9]{0,15}))[ \t]*$', examples: ['deploy/web;token=17', 'deploy/web;token=17;session=s12']}
    IfMatch:
      name: If-Match
      in: header
      description: Entity tags (RFC 9110), or `*` for any revision. A write with `*` here and revisions in If-None-Match gets 400.
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: Entity tags (RFC 9110), or `*` for no key at all.
      schema: {type: string}
    WatchedPrefixes:
      name: prefix
      in: query
      description: Keys that start with this; empty for all.
      schema: {type: array, items: {type: string}}
      explode: true
    WatchedKeys:
      name: key
      in: query
      description: This key.
      schema: {type: array, items: {$ref: '#/components/schemas/Name'}}
      explode: true
    WatchedLocks:
      name: locks
      in: query
      description: Locks whose names start with this; empty for all.
      schema: {type: array, items: {type: string}}
      explode: true
    WatchedMembers:
      name: members
      in: query
      description: Changes of the member set.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    Since:
      name: since
      in: query
      description: |
        Start behind this position, which this member waits to reach; without it, from now on. A
        bare revision is taken to be one of this cluster; a position of another one is 410.
      schema: {$ref: '#/components/schemas/Position'}
    Snapshot:
      name: snapshot
      in: query
      description: |
        First send what is there, each as the event of its last change with `"snapshot":true` and
        without an `id`, and again where it changes meanwhile; a bookmark with `"snapshot":true`
        closes it, at whose revision all of that is what is there. Not with `since` or `wait`; who
        comes back with `Last-Event-ID` resumes, and gets it only behind a `reset`.
      allowEmptyValue: true
      schema: {type: boolean, default: false}
    # The header field is no parameter of its own: generators would give both the same name.
    LastEventId:
      name: last_event_id
      in: query
      description: |
        The id last seen; wins over `since`. Of another cluster, it gets a `reset`. An empty one counts as
        absent. The header field `Last-Event-ID`, which an EventSource sends when it comes back, says the
        same, and is read in its place. A member that cannot go on from there yet sends `retry: 1000` alone,
        and ends the stream.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Position'}

  headers:
    Revision:
      description: |
        The revision that the answer rests on. A watch with it as `since` shows all that the answer does
        not; a read with it as `min_revision` sees, at any member, what was written.
      required: true
      schema: {$ref: '#/components/schemas/Revision'}
    Leader:
      description: The id of the member that leads, as far as this one knows, or `none`.
      required: true
      schema: {type: string}
    RequestId:
      description: As given, or one that was made; stands in the log, too.
      required: true
      schema: {type: string}
    ETag:
      description: The modify revision in quotes.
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
      description: The caller's rights do not cover the question, whatever is there.
      schema: {type: string, const: 'true'}
    Link:
      description: rel="next" when there is another page (RFC 8288).
      schema: {type: string}

  responses:
    Problem:
      description: Not done, for the reason in `code`.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Retry-After: {description: Seconds; with 429 and 503., schema: {type: integer}}
        Allow: {description: With 405., schema: {type: string}}
        WWW-Authenticate: {description: With 401., schema: {type: string}}
        Gavel-Partial: {$ref: '#/components/headers/Partial'}
        Accept-Encoding: {description: 'With 415, `unsupported-encoding`.', schema: {type: string, const: identity}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    LockNotGot:
      description: |
        Not got in time (`lock-held`, with `holders` and `position`): the session does not wait any
        more. Or it could not be got by waiting either: `deadlock`, `mode-mismatch`,
        `limit-mismatch`, `already-waiting`, `already-held`. Or, of a repeat under an Idempotency-Key,
        what the first try was given is over: `stale-token`, with the live `token`.
        Or the cluster's format level is too old for `leave_after`, `session_name` or `lock_delay`: `needs-level`.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Gavel-Partial: {$ref: '#/components/headers/Partial'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    AnyProblem:
      description: |
        What any request may be answered, whatever it asks for: 400 `malformed-request` or
        `tls-required`, 403 `certificate-required` or
        `origin-not-allowed` (a write), 404 `not-found`, 405 `method-not-allowed`, 408
        `request-timeout`, 413 `body-too-large`, 414 `target-too-long`, 417 `expectation-failed`,
        421 `host-not-allowed`, 431 `header-too-large`, 501 `unknown-method`, 503 `overloaded` or
        `shutting-down`, 505 `http-version`.
      headers:
        Gavel-Revision: {$ref: '#/components/headers/Revision'}
        Gavel-Leader: {$ref: '#/components/headers/Leader'}
        X-Request-Id: {$ref: '#/components/headers/RequestId'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Retry-After: {description: Seconds; with 429 and 503., schema: {type: integer}}
        Allow: {description: With 405., schema: {type: string}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}

  schemas:
    Duration:
      description: A request may give a sum such as 1m30s, or a bare 0. An answer has one number and one unit.
      type: string
      pattern: '^(0|([0-9]+(\.[0-9]{1,3})?(ms|s|m|h))+)$'
      examples: [250ms, 15s, 2m]
    ExpiresIn:
      description: |
        What the leader gives the session unless it is kept alive. Left out when no leader has
        answered within a second, and of stale reads.
      allOf: [{$ref: '#/components/schemas/Duration'}]
    LeaderStart:
      description: |
        The revision with which the present leader gave every session its full TTL anew. Another one
        than before: the leader changed meanwhile.
      allOf: [{$ref: '#/components/schemas/Revision'}]
    Revision: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
    Token: {description: The fencing token of a grant., type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
    Cursor: {description: What only a page before it gives out., type: string}
    Position:
      description: A revision, and in which cluster's history it counts; without that, in this one's.
      type: string
      pattern: '^(0|[1-9][0-9]{0,15})(\.[0-9a-f]{8})?$'
      examples: [35.c1a2b3c4]
    SessionId: {type: string, pattern: '^s[1-9][0-9]{0,15}$'}
    Name:
      type: string
      description: 1 to 400 bytes of UTF-8; segments separated by '/', none of them empty, '.' or '..'; no control characters. A key that Consul's API has made may have such segments.
      minLength: 1
      maxLength: 400
    Metadata:
      type: object
      additionalProperties: true
      description: Anything, at most 4096 bytes of JSON without numbers that a double does not hold (`1e400`).
    OpenSession:
      type: object
      additionalProperties: false
      properties:
        name: {type: string, maxLength: 256}
        ttl:
          description: 1s to 24h; 15s when absent.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        lock_delay:
          description: 0s to 60s; how long nobody gets a lock that this session lost by lapsing.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        metadata: {$ref: '#/components/schemas/Metadata'}
        ends_with_locks:
          description: The session ends once it has let go of, or lost, the last lock that it held or waited for.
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
        identity: {description: 'Its owner, unless that is anonymous or was removed.', type: string}
        ends_with_locks: {type: boolean, const: true}
        consul_id:
          description: Its id in Consul's API, which has opened it. Its `ttl` is then twice the one given, or `0s` for none.
          type: string
        asked_to_let_go: {$ref: '#/components/schemas/AskedToLetGo'}
        created_at: {type: string, format: date-time}
        expires_in: {$ref: '#/components/schemas/ExpiresIn'}
        leader_start: {$ref: '#/components/schemas/LeaderStart'}
        held: {description: 'The locks, in lists the first 16.', type: array, items: {$ref: '#/components/schemas/Name'}}
        held_count: {type: integer}
        waiting: {description: 'For which locks, in lists the first 16.', type: array, items: {$ref: '#/components/schemas/Name'}}
        waiting_count: {type: integer}
        keys: {description: How many ephemeral or held keys it has., type: integer}
        revision:
          description: As of which it was read; a list has it once.
          allOf: [{$ref: '#/components/schemas/Revision'}]
    AskedToLetGo:
      description: |
        An operator has asked the session to let go, by `ask_first`. It gets 404 for keep-alives and
        acquires, and keeps its locks until it lets go or lapses.
      type: object
      required: [revision, author, reason]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        author: {description: As the operator said; empty when not given., type: string}
        reason: {type: string}
    AcquireLock:
      type: object
      additionalProperties: false
      properties:
        session:
          description: Needed unless `ttl` is in the query.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        session_name:
          description: The name of the session that `ttl` opens; not with `session`. It needs format level 8, else 409 `needs-level`.
          type: string
          maxLength: 256
        lock_delay:
          description: 0s to 60s. The lock-delay of the session that `ttl` opens; not with `session`. It needs format level 8, else 409 `needs-level`.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        mode: {$ref: '#/components/schemas/LockMode'}
        limit: {$ref: '#/components/schemas/LockLimit'}
        metadata: {$ref: '#/components/schemas/Metadata'}
      not: {$ref: '#/components/schemas/ExclusiveWithLimit'}
    ExclusiveWithLimit:
      description: What cannot be asked for.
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
          description: Needed unless there is a `ttl`.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        ttl:
          description: |
            1s to 24h, instead of `session`: makes a session with this time to live. It ends with the release
            of the last of the locks, and at once if they are not got; its time begins with the grant.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        session_name:
          description: The name of the session that `ttl` opens; not with `session`. It needs format level 8, else 409 `needs-level`.
          type: string
          maxLength: 256
        lock_delay:
          description: 0s to 60s. The lock-delay of the session that `ttl` opens; not with `session`. It needs format level 8, else 409 `needs-level`.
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
          description: How long to wait for them, at most 10m. 0s or absent never queues.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        leave_after:
          description: |
            1s to 10m: the places in the queues are given up when no request for them was open for so long.
            It needs format level 5, else 409 `needs-level`.
          allOf: [{$ref: '#/components/schemas/Duration'}]
      not: {$ref: '#/components/schemas/SessionWithTtl'}
    SessionWithTtl:
      description: What cannot be asked for.
      type: object
      required: [session, ttl]
      properties:
        session: {$ref: '#/components/schemas/SessionId'}
        ttl: {$ref: '#/components/schemas/Duration'}
    LockMode:
      description: As asked for, `exclusive` when absent, or `shared` where there is a limit.
      type: string
      enum: [exclusive, shared]
    LockLimit:
      description: At most so many share the lock, a semaphore. Belongs to the lock for as long as anybody shares it or waits to. At most 4096 below format level 8.
      type: integer
      minimum: 1
      maximum: 12288
    Held:
      type: object
      required: [held, name, token, session]
      properties:
        held: {type: boolean, const: true}
        name: {$ref: '#/components/schemas/Name'}
        token: {$ref: '#/components/schemas/Token'}
        mode: {$ref: '#/components/schemas/LockMode'}
        session:
          description: Whose it is; where several share a token, one of them. Made by the acquire if that named none.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
        since: {type: string, format: date-time}
        revision:
          description: As of which a token was found live.
          allOf: [{$ref: '#/components/schemas/Revision'}]
    HeldTogether:
      type: object
      required: [held, locks, token, session, since]
      properties:
        held: {type: boolean, const: true}
        locks: {description: As they were asked for., type: array, items: {$ref: '#/components/schemas/Name'}}
        token: {$ref: '#/components/schemas/Token'}
        session: {$ref: '#/components/schemas/SessionId'}
        since: {type: string, format: date-time}
    LockDelay:
      description: |
        Nobody new is granted the lock, for whose holder lapsed. It may last beyond `until` when another
        leader takes over; an operator ends it by a release by force.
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
        asked_to_let_go: {$ref: '#/components/schemas/AskedToLetGo'}
    Lock:
      type: object
      required: [name, held, holders, holder_count, queue, queue_length, revision]
      properties:
        name: {$ref: '#/components/schemas/Name'}
        held: {type: boolean}
        revision:
          description: As of which it was read.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        limit: {$ref: '#/components/schemas/LockLimit'}
        holders: {description: 'The first 1000, the longest first.', type: array, items: {$ref: '#/components/schemas/Holder'}}
        holder_count: {type: integer}
        queue_length: {type: integer}
        queue:
          description: The first 1000.
          type: array
          items:
            type: object
            required: [session, session_name, position, mode, since, metadata]
            properties:
              session: {$ref: '#/components/schemas/SessionId'}
              session_name: {type: string}
              position: {description: 1 is next., type: integer}
              mode: {$ref: '#/components/schemas/LockMode'}
              since: {type: string, format: date-time}
              leave_after:
                description: It loses its place when no request for it was open for so long.
                allOf: [{$ref: '#/components/schemas/Duration'}]
              metadata: {$ref: '#/components/schemas/Metadata'}
        delay: {$ref: '#/components/schemas/LockDelay'}
        last_release:
          type: object
          required: [session, token, at, reason]
          properties:
            session: {$ref: '#/components/schemas/SessionId'}
            session_name: {description: 'From format level 4 on, if it had one.', type: string}
            token: {$ref: '#/components/schemas/Token'}
            at: {type: string, format: date-time}
            reason: {type: string, enum: [released, expired, ended, forced]}
            author: {description: Who forced it., type: string}
            comment: {description: Why it was forced., type: string}
            identity: {$ref: '#/components/schemas/ByIdentity'}
    WasPut:
      type: object
      required: [key, revision, version]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {type: integer}
    Item:
      type: object
      required: [key, content_type, create_revision, revision, version, author, reason, modified_at]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        value: {description: 'JSON as JSON, other UTF-8 as a string, the rest in base64.'}
        encoding: {type: string, const: base64}
        content_type: {type: string}
        create_revision: {$ref: '#/components/schemas/Revision'}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {type: integer}
        author: {description: As the client said; empty when it did not., type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        reason: {type: string}
        modified_at: {type: string, format: date-time}
        consul: {$ref: '#/components/schemas/ConsulMarks'}
        size: {description: 'Of the value, in bytes; in lists.', type: integer}
        session: {description: Of an ephemeral key., allOf: [{$ref: '#/components/schemas/SessionId'}]}
    ConsulMarks:
      description: What Consul's API keeps with the key. Absent where that is nothing.
      type: object
      required: [flags, lock_index]
      properties:
        flags: {description: A number of 64 bits in decimal., type: string}
        lock_index: {type: integer}
        session:
          description: That holds the key.
          allOf: [{$ref: '#/components/schemas/SessionId'}]
    KeyHistory:
      type: object
      required: [key, revision, oldest_revision, changes]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision:
          description: From here on, what the key was is known.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        changes: {type: array, items: {$ref: '#/components/schemas/KeyChange'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    KeyChange:
      type: object
      required: [kind, revision, version, time, author, reason]
      properties:
        kind: {type: string, enum: [put, delete]}
        revision: {$ref: '#/components/schemas/Revision'}
        version: {description: 'Of a deletion, that of the value it ended.', type: integer}
        time: {type: string, format: date-time}
        author: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        reason: {type: string}
        content_type: {type: string}
        value: {description: 'Of a put; as in lists.'}
        encoding: {type: string, const: base64}
    KeyDifference:
      type: object
      required: [key, from_revision, to_revision, same, from, to]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        from_revision: {$ref: '#/components/schemas/Revision'}
        to_revision: {$ref: '#/components/schemas/Revision'}
        same: {description: The same bytes and content type.,  type: boolean}
        from:
          description: The key as of `from_revision`; null when it was not there.
          oneOf: [{$ref: '#/components/schemas/Item'}, {type: 'null'}]
        to:
          description: The key as of `to_revision`; null when it was not there.
          oneOf: [{$ref: '#/components/schemas/Item'}, {type: 'null'}]
        json_patch:
          description: |
            What makes `to` of `from` (RFC 6902), where both are JSON and together at most 256 KiB.
            Numbers that are equal as such do not differ here. Left out when it would be larger than
            1 MiB, or a value has a member twice or a number that 64 bits do not hold as written.
          type: array
          items: {type: object, additionalProperties: true}
    IfAsAt:
      description: |
        Only if the keys are still what they were at this revision, such as that of a dry run; else 412.
        Ephemeral keys do not count. It needs format level 4.
      allOf: [{$ref: '#/components/schemas/Revision'}]

    RollBack:
      description: A `reason` here and in Gavel-Reason is one too many.
      oneOf:
        - type: object
          additionalProperties: false
          required: [key, to_revision]
          properties:
            key: {$ref: '#/components/schemas/Name'}
            to_revision: {$ref: '#/components/schemas/Revision'}
            if_as_at: {$ref: '#/components/schemas/IfAsAt'}
            reason: {$ref: '#/components/schemas/ChangeReason'}
        - type: object
          additionalProperties: false
          required: [prefix, to_revision]
          properties:
            prefix: {type: string, maxLength: 400}
            to_revision: {$ref: '#/components/schemas/Revision'}
            if_as_at: {$ref: '#/components/schemas/IfAsAt'}
            reason: {$ref: '#/components/schemas/ChangeReason'}
    ChangeReason: {description: Why; UTF-8 without control characters., type: string, maxLength: 256}
    RolledBack:
      type: object
      required: [revision, to_revision, restored, deleted]
      properties:
        dry_run: {type: boolean, const: true}
        revision:
          description: Of the change; of a dry run, that at which it was looked at.
          allOf: [{$ref: '#/components/schemas/Revision'}]
        to_revision: {$ref: '#/components/schemas/Revision'}
        restored: {description: Keys that had another value since or none., type: integer}
        deleted: {description: Keys that were created since., type: integer}
        changes:
          description: Of a dry run, the first 1,000 of them.
          type: array
          items:
            type: object
            required: [key, kind]
            properties:
              key: {$ref: '#/components/schemas/Name'}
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
      description: All that is named has to be so.
      type: object
      additionalProperties: false
      required: [key]
      minProperties: 2
      properties:
        key: {$ref: '#/components/schemas/Name'}
        exists: {type: boolean}
        revision: {description: '0: there is no such key.', allOf: [{$ref: '#/components/schemas/Revision'}]}
        version: {description: '0: there is no such key.', allOf: [{$ref: '#/components/schemas/Revision'}]}
    ValueCondition:
      description: The key has this value, and all else that is named is so, too.
      type: object
      additionalProperties: false
      required: [key, value]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        exists: {type: boolean}
        revision: {description: '0: there is no such key.', allOf: [{$ref: '#/components/schemas/Revision'}]}
        version: {description: '0: there is no such key.', allOf: [{$ref: '#/components/schemas/Revision'}]}
        value:
          description: |
            As in a put. JSON is compared without the blanks between its tokens, all else byte for byte.
        encoding: {type: string, const: base64}
        content_type: {type: string, maxLength: 256}
    LockCondition:
      description: The lock is held with this token, by that session if one is named.
      type: object
      additionalProperties: false
      required: [lock, token]
      properties:
        lock: {$ref: '#/components/schemas/Name'}
        token: {$ref: '#/components/schemas/Token'}
        session: {$ref: '#/components/schemas/SessionId'}
    Operation:
      description: Each key may be written once in a branch; what a recursive delete deleted may be put anew behind it.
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
            key: {$ref: '#/components/schemas/Name'}
            value:
              description: |
                As in lists: JSON as JSON, which is kept as it is written here; a text; or a text of
                base64 with `encoding`. A text is JSON, too, where `content_type` says JSON.
            encoding: {type: string, const: base64}
            content_type:
              description: |
                application/json, text/plain; charset=utf-8 or application/octet-stream when absent,
                by what the value is.
              type: string
              maxLength: 256
            session: {description: Makes the key ephemeral., allOf: [{$ref: '#/components/schemas/SessionId'}]}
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
            key: {$ref: '#/components/schemas/Name'}
            recursive: {description: 'All keys below it, too.', type: boolean, default: false}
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
            key: {$ref: '#/components/schemas/Name'}
    Transacted:
      type: object
      required: [succeeded, revision, results]
      properties:
        succeeded: {description: Whether `then` was done., type: boolean}
        revision: {$ref: '#/components/schemas/Revision'}
        failed: {description: 'The first condition in `if` that did not hold, counted from 0.', type: integer, minimum: 0}
        results:
          description: Of each operation of the branch, in order.
          type: array
          items:
            type: object
            properties:
              put:
                type: object
                required: [key, revision, version]
                properties:
                  key: {$ref: '#/components/schemas/Name'}
                  revision: {$ref: '#/components/schemas/Revision'}
                  version: {type: integer}
              delete:
                type: object
                required: [key, deleted]
                properties:
                  key: {$ref: '#/components/schemas/Name'}
                  deleted: {description: How many keys., type: integer}
              get:
                description: |
                  As in lists. Of a repeat under an Idempotency-Key, `revision` without a value when
                  the value has been replaced since.
                type: object
                required: [key, exists]
                properties:
                  key: {$ref: '#/components/schemas/Name'}
                  exists: {type: boolean}
                  value: {description: 'JSON as JSON, other UTF-8 as a string, the rest in base64.'}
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
    RulePrefix:
      description: What a name can begin with. No segment before a slash is empty, `.` or `..`.
      type: string
      minLength: 1
      maxLength: 400
    RuleSet:
      type: object
      required: [prefix, revision]
      properties:
        prefix:
          description: Empty for everything.
          oneOf:
            - $ref: '#/components/schemas/RulePrefix'
            - {type: string, const: ''}
        revision: {$ref: '#/components/schemas/Revision'}
    Violations:
      description: At most ten.
      type: array
      items:
        type: object
        required: [pointer, reason]
        properties:
          pointer: {description: Into the value (RFC 6901)., type: string}
          reason: {type: string}
    Conflicts:
      description: The first hundred, about.
      type: array
      items:
        type: object
        required: [key, violations]
        properties:
          key: {$ref: '#/components/schemas/Name'}
          violations: {$ref: '#/components/schemas/Violations'}
    SchemaChecked:
      type: object
      required: [prefix, keys_checked, complete, conflicts]
      properties:
        prefix: {type: string}
        keys_checked: {type: integer}
        complete: {description: Every key was looked at., type: boolean}
        conflicts: {$ref: '#/components/schemas/Conflicts'}
    QuotaBounds:
      type: object
      description: At least one; those that are left out do not bound.
      minProperties: 1
      properties:
        bytes: {description: Of keys and values together., type: integer, minimum: 0, maximum: 4294967296}
        keys: {type: integer, minimum: 0, maximum: 4000000}
        sessions: {description: Only of everything., type: integer, minimum: 0, maximum: 200000}
    QuotaBoundsOfPrefix:
      type: object
      description: At least one; those that are left out do not bound.
      minProperties: 1
      properties:
        bytes: {description: Of keys and values together., type: integer, minimum: 0, maximum: 4294967296}
        keys: {type: integer, minimum: 0, maximum: 4000000}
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
          description: Empty for everything.
          oneOf:
            - $ref: '#/components/schemas/RulePrefix'
            - {type: string, const: ''}
        bytes: {$ref: '#/components/schemas/QuotaUse'}
        keys: {$ref: '#/components/schemas/QuotaUse'}
        sessions: {$ref: '#/components/schemas/QuotaUse'}
    Event:
      description: A change. More kinds may come; whoever does not know one passes over it.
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
      description: What a stream tells, as the JSON in `data`. In `/v1/watch`, `event` is the field of that name instead.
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
      description: A key was put.
      type: object
      required: [event, revision, key, value, content_type, version]
      properties:
        event: {type: string, const: put}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'As the client said, if it did.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        key: {$ref: '#/components/schemas/Name'}
        value: {description: 'JSON as JSON, other UTF-8 as a string, all else in base64.'}
        encoding: {type: string, const: base64}
        content_type: {type: string}
        version: {type: integer, minimum: 1}
        session: {description: Whose end deletes it., allOf: [{$ref: '#/components/schemas/SessionId'}]}
    DeleteEvent:
      description: A key was deleted.
      type: object
      required: [event, revision, key]
      properties:
        event: {type: string, const: delete}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'As the client said, if it did; from format level 4 on.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {description: 'It went while what is there was told.', allOf: [{$ref: '#/components/schemas/OfSnapshot'}]}
        key: {$ref: '#/components/schemas/Name'}
    LockEvent:
      description: A lock has a holder more or less, or its delay is over.
      type: object
      required: [event, revision, lock, change, session, token, mode]
      properties:
        event: {type: string, const: lock}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        lock: {$ref: '#/components/schemas/Name'}
        change:
          description: '`broken` and `delay_ended` are an operator''s; of the latter `session` and `token` are those of the last release.'
          type: string
          enum: [acquired, released, expired, broken, delay_ended]
        session: {$ref: '#/components/schemas/SessionId'}
        token: {$ref: '#/components/schemas/Token'}
        mode: {$ref: '#/components/schemas/LockMode'}
        author: {description: 'Who broke the lock, as he said, or ended its delay.', type: string}
        comment: {description: Why., type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
      dependentRequired:
        author: [comment]
        comment: [author]
    MemberEvent:
      description: The set of members will be another one.
      type: object
      required: [event, revision, member_id, name, change, role, peer_address, epoch, from_slot]
      properties:
        event: {type: string, const: member}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'As the client said, if it did; from format level 4 on.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        snapshot: {$ref: '#/components/schemas/OfSnapshot'}
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        change: {type: string, enum: [added, removed, promoted, demoted, moved]}
        role: {description: 'From then on; of one that was removed, until then.', type: string, enum: [voter, learner]}
        peer_address: {type: string}
        epoch: {type: integer}
        from_slot: {description: Where the set begins to govern., allOf: [{$ref: '#/components/schemas/Revision'}]}
    BookmarkEvent:
      description: Everything up to this revision has been told.
      type: object
      required: [event, revision]
      properties:
        event: {type: string, const: bookmark}
        revision: {$ref: '#/components/schemas/Revision'}
        snapshot: {description: It closes what is there., allOf: [{$ref: '#/components/schemas/OfSnapshot'}]}
    ResetEvent:
      description: What was told before does not go on; begin anew from here.
      type: object
      required: [event, revision, oldest_revision, reason]
      properties:
        event: {type: string, const: reset}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision: {$ref: '#/components/schemas/Revision'}
        reason: {type: string, enum: [compacted, other-cluster]}
    AccessEvent:
      description: The stream ends, for its caller may now see something else.
      type: object
      required: [event, reason, detail]
      properties:
        event: {type: string, const: access}
        reason: {type: string, enum: [unauthenticated, rights-changed]}
        detail: {type: string}
    OfSnapshot: {description: 'Of what is there, told first.', type: boolean, const: true}
    EventTime:
      description: When it happened. Of a snapshot's events only those of keys have it.
      type: string
      format: date-time

    PutWithoutValue:
      description: A key was put.
      type: object
      required: [event, revision, key, content_type, version]
      properties:
        event: {type: string, const: put}
        revision: {$ref: '#/components/schemas/Revision'}
        time: {$ref: '#/components/schemas/EventTime'}
        author: {description: 'As the client said, if it did.', type: string}
        reason: {type: string}
        identity: {$ref: '#/components/schemas/ByIdentity'}
        key: {$ref: '#/components/schemas/Name'}
        content_type: {type: string}
        version: {type: integer, minimum: 1}
        session: {description: Whose end deletes it., allOf: [{$ref: '#/components/schemas/SessionId'}]}

    LatestChange:
      description: More kinds may come; whoever does not know one passes over it.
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
      description: What a pulse tells. `event` is the field of that name, all else the JSON in `data`.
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
      description: The member lives; each second.
      type: object
      required: [event, time, cluster_id, leader_id, ready]
      properties:
        event: {type: string, const: beat}
        time: {description: By the clock that dates the changes., type: string, format: date-time}
        cluster_id: {type: string}
        cluster_name: {description: 'From `--cluster-name`.', type: string}
        leader_id: {description: '0: none is known.', type: integer}
        ready: {type: boolean}

    ChangedEvent:
      description: Something that was asked for may have changed, up to this revision; read it again.
      type: object
      required: [event, revision]
      properties:
        event: {type: string, const: changed}
        revision: {$ref: '#/components/schemas/Revision'}

    HealthEvent:
      description: The document of `GET /v1/health`, when it differs.
      type: object
      required: [event, member_id, leader_id, newest_epoch, voters, alive, quorum, members, findings]
      properties:
        event: {type: string, const: health}
        member_id: {description: Of the member that tells it., type: integer}
        leader_id: {description: '0: none is known.', type: integer}
        newest_epoch: {description: Pending ones included., type: integer}
        voters: {type: integer}
        alive: {description: 'Voters that are heard, can write and have caught up.', type: integer}
        quorum: {type: integer}
        members: {type: array, items: {$ref: '#/components/schemas/HealthOfMember'}}
        findings: {description: The worst first., type: array, items: {$ref: '#/components/schemas/Finding'}}

    LeasesEvent:
      description: The time that the sessions have left; each second. Those that have ended are missing.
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
        member_id: {description: Of the member that tells it., type: integer}
        leader_id: {description: '0: none is known.', type: integer}
        newest_epoch: {description: Pending ones included., type: integer}
        voters: {type: integer}
        alive: {description: 'Voters that are heard, can write and have caught up.', type: integer}
        quorum: {type: integer}
        members: {type: array, items: {$ref: '#/components/schemas/HealthOfMember'}}
        findings: {description: The worst first., type: array, items: {$ref: '#/components/schemas/Finding'}}

    HealthOfMember:
      type: object
      required: [member_id, name, role, wants_vote, heard, peer_address]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        role: {type: string, enum: [voter, learner]}
        wants_vote: {type: boolean}
        heard: {description: Within the last 2.4 seconds., type: boolean}
        last_heard: {description: 'Of one that is not heard, and was in this run.', type: string, format: date-time}
        lag: {description: Slots behind this member., type: integer}
        peer_address: {type: string}
        client_address: {type: string}
        version: {type: string}

    Finding:
      type: object
      required: [level, code, who, what, advice]
      properties:
        level: {type: string, enum: [problem, warning, note]}
        code: {description: 'As `gavel doctor` has them. More may come.', type: string}
        who: {description: 'Names of members, with commas; empty for the cluster.', type: string}
        what: {type: string}
        advice: {type: string}

    Member:
      type: object
      required: [member_id, name, role, wants_vote, peer_address, client_address, applied, lag, last_contact, version]
      properties:
        member_id: {type: integer}
        name: {type: string}
        role: {description: 'Now. Of one that comes with a pending epoch, what it will be.', type: string, enum: [voter, learner]}
        wants_vote: {description: A learner that the cluster gives a vote once it has caught up., type: boolean}
        peer_address: {description: 'Where it is now, as far as this member knows.', type: string}
        recorded_address: {description: The peer address in the replicated state., type: string}
        client_address: {type: [string, 'null']}
        applied: {type: [integer, 'null']}
        lag: {description: 'Slots behind this member, when it last reported.', type: [integer, 'null']}
        last_contact: {type: [string, 'null']}
        version: {type: [string, 'null']}
        newest_level: {description: The newest format level that its program knows., type: [integer, 'null']}
        compared: {description: 'The latest slot at which it was found to have this member''s state; 0: none since this member''s start.', type: integer, format: int64}
        connected: {description: 'This member''s connection to it is open, or it is this member.', type: boolean}
        ready: {description: 'What another member has lately told of itself; absent if it has not.', type: boolean}
        unheard_by:
          description: The members that do not hear it, though this member has just heard it; absent if there are none. A start may show here for a moment.
          type: array
          items: {type: integer}
    MemberId: {type: integer, minimum: 1, maximum: 65535}
    AddMember:
      type: object
      additionalProperties: false
      required: [name, peer_address]
      properties:
        name: {type: string, pattern: '^[a-z0-9-]{1,63}$'}
        peer_address: {description: 'HOST:PORT, where the other members reach it.', type: string, maxLength: 256}
        client_address: {description: Checked; the member itself tells how clients reach it., type: string}
        role:
          description: A `voter`, too, is a learner first, and gets its vote once it has caught up.
          type: string
          enum: [learner, voter]
          default: learner
        incarnation:
          description: Of the data directory, sent by a member that joins; a repeat finds the member that is there.
          type: string
          pattern: '^[0-9a-f]{16}$'
    NamedMember:
      type: object
      required: [member_id, name, peer_address, role, wants_vote]
      properties:
        member_id: {$ref: '#/components/schemas/MemberId'}
        name: {type: string}
        peer_address: {type: string}
        recorded_address: {description: The peer address in the replicated state if that is another one., type: string}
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
        from_slot: {description: Where the epoch begins., allOf: [{$ref: '#/components/schemas/Revision'}]}
        cluster_id: {type: string}
        alpha: {type: integer}
        format_level: {type: integer}
        access_control: {description: The cluster has it., type: boolean, const: true}
        initial_cluster: {description: 'As the cluster was made: name=host:port,…', type: string}
        directories:
          description: For a member that joins, the data directories by which the cluster knows the others.
          type: array
          items: {$ref: '#/components/schemas/MemberDirectory'}
        members:
          description: Of the newest epoch.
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
        from_slot: {description: Where the epoch begins., allOf: [{$ref: '#/components/schemas/Revision'}]}
        governs:
          description: Whether the new voters can go on alone, so that removed members may be stopped.
          type: boolean
        still_needed:
          description: Until it governs, the removed members that must keep running.
          type: array
          items: {$ref: '#/components/schemas/MemberMention'}
        behind:
          description: Until it governs, the voters that lack a part of what the old set decided.
          type: array
          items: {$ref: '#/components/schemas/MemberMention'}
        members:
          description: Of the newest epoch.
          type: array
          items: {$ref: '#/components/schemas/NamedMember'}
    Voters:
      type: object
      required: [voters, quorum, faults_tolerated, live]
      properties:
        voters: {type: array, items: {type: integer}}
        quorum: {type: integer}
        faults_tolerated: {description: Voters that may be lost., type: integer}
        live: {description: Voters that are reachable and caught up and in touch with one of them that could lead., type: integer}
    MemberPlan:
      type: object
      required: [verdict, based_on, epoch, from_slot, before, after, members, reasons]
      properties:
        verdict: {type: string, enum: [safe, unsafe, impossible]}
        based_on: {description: The newest epoch., type: integer}
        epoch: {type: integer}
        from_slot: {description: 'Where the epoch begins, at the earliest.', allOf: [{$ref: '#/components/schemas/Revision'}]}
        before: {$ref: '#/components/schemas/Voters'}
        after: {$ref: '#/components/schemas/Voters'}
        members:
          description: Of the set after the change.
          type: array
          items:
            type: object
            required: [member_id, name, role, wants_vote, reachable, caught_up, lag, last_contact]
            properties:
              member_id: {description: 'null: it is given one when it is added.', type: [integer, 'null']}
              name: {type: string}
              role: {type: string, enum: [voter, learner]}
              wants_vote: {type: boolean}
              reachable: {description: Connected and heard from within 5 seconds. It has not lately missed the leader., type: boolean}
              caught_up: {description: At most 4096 slots behind this member., type: boolean}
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
        epoch: {type: integer}
        alpha: {type: integer}
        cluster_name: {description: 'From `--cluster-name`.', type: string}
        cluster_id: {type: string}
        version: {type: string}
        format_level: {description: Of the state., type: integer}
        marked_level: {description: The data directory refuses programs that do not know this level., type: integer}
        newest_level: {description: The newest format level that the program knows., type: integer}
        compared: {description: 'Up to this slot a majority of the voters was found to have this member''s state; 0: not yet since its start.', type: integer, format: int64}
        time: {description: 'By the clock of this member.', type: string, format: date-time}
        boot: {type: integer}
        ready: {type: boolean}
        founding: {description: 'Only there, and true, while the member waits for the other initial members.', type: boolean}
        sessions: {type: integer}
        waiting: {type: integer}
        idempotency_keys: {description: The number of plain idempotency keys that are kept., type: integer}
        idempotency_clients: {description: The number of client ids of sequenced idempotency keys that are kept., type: integer}
        keys: {type: integer}
        key_bytes: {type: integer}
        watches: {description: Event streams of this member., type: integer}
        log_bytes: {type: integer}
        log_bytes_max: {type: integer}
        state_bytes: {type: integer}
        state_bytes_max: {type: integer}
        commits: {description: 'Durable transactions of the log since it started, as in `/metrics`.', type: integer}
        proposals: {description: Commands proposed here since it started., type: integer}
        reads: {description: Reads asked for here since it started., type: integer}
        history_floor: {$ref: '#/components/schemas/Revision'}
        versions: {description: 'Old values of keys, and deletions, that are kept.', type: integer}
        version_bytes: {type: integer}
        versions_floor: {description: Lists as of a revision below it are not known any more., allOf: [{$ref: '#/components/schemas/Revision'}]}
        elections: {type: integer}
        tls:
          description: Only of a member that speaks TLS on one of its ports.
          type: object
          required: [watched, clients, peers, certificates]
          properties:
            watched: {description: 'How far back it knows of clients: since its start, ten minutes at most.', type: string, examples: [600s]}
            clients: {$ref: '#/components/schemas/PortTls'}
            peers: {$ref: '#/components/schemas/PortTls'}
            certificates:
              description: For each file of certificates, the one that ends first.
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
          description: Only where access control is on. The counts are since this member's start.
          type: object
          required: [narrowed, refusals, anonymous_requests, anonymous_addresses]
          properties:
            narrowed: {description: Anonymous has lost a right., type: boolean}
            refusals: {type: integer}
            anonymous_requests: {type: integer}
            anonymous_addresses: {description: 'Of the last ten minutes, at most 256.', type: array, items: {type: string}}
        alarms: {type: array, items: {type: string}}
    PortTls:
      type: object
      required: [mode, needs_certificate, plain, authorities]
      properties:
        mode: {type: string, enum: ['off', prefer, require]}
        needs_certificate: {description: Of whoever speaks TLS there., type: boolean}
        plain: {description: 'With `prefer`: the members that speak plain now, or the addresses of up to 16 clients that did within ten minutes.', type: array, items: {type: string}}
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
              used_by: {description: 'This member, if its certificate comes from that CA; and up to 16 clients that showed one within ten minutes.', type: array, items: {type: string}}
    AccessName: {type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'}
    ByIdentity: {description: 'That made the change, as it has proved. Absent for anonymous and the cluster.', type: string}
    Verb: {type: string, enum: [read, write, acquire, break, quota, schema, history, backup]}
    Rule:
      description: |
        `app/` covers all names below it, `app` that one name, and the empty name everything.
      oneOf:
        - $ref: '#/components/schemas/RuleOfConfig'
        - $ref: '#/components/schemas/RuleOfLocks'
        - $ref: '#/components/schemas/RuleOfMembers'
    RuleOfConfig:
      type: object
      additionalProperties: false
      required: [config, allow]
      properties:
        config: {description: 'Its verbs are read, write, history, quota and schema, and for the empty name backup.', type: string, maxLength: 400}
        allow: {type: array, minItems: 1, maxItems: 16, items: {$ref: '#/components/schemas/Verb'}}
    RuleOfLocks:
      type: object
      additionalProperties: false
      required: [locks, allow]
      properties:
        locks: {description: 'Its verbs are read, acquire and break.', type: string, maxLength: 400}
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
        name: {description: The one in the path., type: string}
        operator: {description: It allows everything., type: boolean}
        rules: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/Rule'}}
        revision: {description: Is ignored; If-Match takes it.}
    Policy:
      type: object
      required: [name, operator, rules, revision]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
        operator: {type: boolean}
        rules: {type: array, items: {$ref: '#/components/schemas/Rule'}}
        revision: {$ref: '#/components/schemas/Revision'}
    PolicyList:
      type: object
      required: [revision, policies]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        policies: {type: array, items: {$ref: '#/components/schemas/Policy'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    IdentityLimits:
      description: What is absent has no bound of its own.
      type: object
      additionalProperties: false
      properties:
        rate: {description: Requests a second at each member., type: integer, minimum: 1, maximum: 1000000000}
        sessions: {type: integer, minimum: 1, maximum: 1000000000}
        idempotency_keys: {type: integer, minimum: 1, maximum: 1000000000}
        waits: {description: Places in the queues of locks., type: integer, minimum: 1, maximum: 1000000000}
        streams: {description: Watches and long polls at each member., type: integer, minimum: 1, maximum: 1000000000}
    IdentityToSet:
      type: object
      additionalProperties: false
      properties:
        name: {description: The one in the path., type: string}
        policies: {type: array, maxItems: 16, items: {$ref: '#/components/schemas/AccessName'}}
        certificates: {type: array, maxItems: 16, items: {type: string, maxLength: 256, pattern: '^(uri|dns|cn):.+$'}}
        limits: {$ref: '#/components/schemas/IdentityLimits'}
        revision: {description: Is ignored; If-Match takes it.}
    Identity:
      type: object
      required: [name, policies, certificates, limits, revision]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
        policies: {type: array, items: {$ref: '#/components/schemas/AccessName'}}
        certificates: {type: array, items: {type: string}}
        limits: {$ref: '#/components/schemas/IdentityLimits'}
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
          description: From 1s to ten years; it never expires when absent.
          allOf: [{$ref: '#/components/schemas/Duration'}]
        note: {type: string, maxLength: 256}
    Invitation:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {description: The newcomer's., type: string, pattern: '^[a-z0-9-]{1,63}$'}
    TokenMade:
      type: object
      required: [id, revision]
      properties:
        id: {$ref: '#/components/schemas/TokenId'}
        token: {description: 'For `Authorization: Bearer`.', type: string}
        identity: {$ref: '#/components/schemas/AccessName'}
        invites: {type: string}
        revision: {$ref: '#/components/schemas/Revision'}
    AccessToken:
      type: object
      required: [id, note, created_at]
      properties:
        id: {$ref: '#/components/schemas/TokenId'}
        identity: {$ref: '#/components/schemas/AccessName'}
        invites: {description: 'Of an invitation, the newcomer.', type: string}
        note: {type: string}
        created_at: {type: string, format: date-time}
        expires_in: {$ref: '#/components/schemas/Duration'}
        used_at: {description: Its last use was at most five minutes later., type: string, format: date-time}
    TokenList:
      type: object
      required: [revision, tokens]
      properties:
        revision: {$ref: '#/components/schemas/Revision'}
        tokens: {type: array, items: {$ref: '#/components/schemas/AccessToken'}}
        next_cursor: {$ref: '#/components/schemas/Cursor'}
    Access:
      type: object
      required: [enabled, narrowed, identity, proof, operator, policies]
      properties:
        enabled: {type: boolean}
        narrowed: {description: 'Anonymous has lost a right, so an unknown token gets 401.', type: boolean}
        identity: {type: string}
        proof: {description: '`token ID`, `certificate NAME`, `socket` or `none`.', type: string}
        operator: {type: boolean}
        policies: {type: array, items: {$ref: '#/components/schemas/AccessName'}}
    AccessEnabled:
      type: object
      required: [enabled, changed, revision]
      properties:
        enabled: {type: boolean, const: true}
        changed: {description: It was off before., type: boolean}
        revision: {$ref: '#/components/schemas/Revision'}
    AccessChanged:
      type: object
      required: [name, revision, sessions_ended]
      properties:
        name: {description: 'Of a token, its id.', type: string}
        revision: {$ref: '#/components/schemas/Revision'}
        sessions_ended: {description: By `now`., type: integer}
    Verdict:
      type: object
      required: [identity, allowed, revision]
      properties:
        identity: {type: string}
        allowed: {type: boolean}
        policy: {description: That allows it., type: string}
        rule: {description: Absent where the policy is an operator's., allOf: [{$ref: '#/components/schemas/Rule'}]}
        detail: {description: What is missing., type: string}
        revision: {$ref: '#/components/schemas/Revision'}
    PastErased:
      type: object
      required: [key, erased, revision]
      properties:
        key: {$ref: '#/components/schemas/Name'}
        erased: {description: How many old values., type: integer}
        revision: {$ref: '#/components/schemas/Revision'}
    Problem:
      type: object
      description: RFC 9457.
      required: [type, title, status, detail, code, retryable, request_id]
      properties:
        type: {type: string, examples: ['urn:gavel:problem:lock-held']}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string, examples: [lock-held]}
        retryable: {description: 'Whether the same request may succeed later, under another Idempotency-Key if it had one. Never with `repeated`.', type: boolean}
        repeated: {description: 'The answer of the first try under this Idempotency-Key, which nothing changes any more. What it tells is of then.', type: boolean, const: true}
        request_id: {type: string}
        holders: {description: The one that has held it longest., type: array, items: {$ref: '#/components/schemas/Holder'}}
        holder_count: {type: integer}
        position: {type: integer}
        lock: {description: Of several locks the one that it is about., allOf: [{$ref: '#/components/schemas/Name'}]}
        lock_limit: {description: 'With `limit-mismatch`: the present limit, 0 for none.', type: integer}
        cycle:
          description: |
            With `deadlock`: each session waits for a lock that needs the next one to go first, and
            the last one's needs the first. At most 16 of them.
          type: array
          items:
            type: object
            required: [session, lock]
            properties:
              session: {$ref: '#/components/schemas/SessionId'}
              lock: {$ref: '#/components/schemas/Name'}
        cycle_length: {description: With `deadlock`., type: integer}
        token: {$ref: '#/components/schemas/Token'}
        revision: {$ref: '#/components/schemas/Revision'}
        oldest_revision: {$ref: '#/components/schemas/Revision'}
        key: {description: 'With `compacted`, the one whose past is not known; with `schema-violation`, the one that was to be written.', type: string}
        limit: {type: string}
        retained_ms: {description: 'With `idempotency-key-expired`: the write was not executed within so many milliseconds before this refusal.', type: integer}
        most: {description: With `too-much-at-once`., type: integer}
        quota:
          description: With `quota-exceeded`.
          type: object
          required: [prefix, what, limit, used, asked]
          properties:
            prefix: {description: Empty for everything., type: string}
            what: {type: string, enum: [bytes, keys, sessions]}
            limit: {type: integer}
            used: {type: integer}
            asked: {description: On top of what is in use., type: integer}
        schema:
          description: With `schema-violation`.
          type: object
          required: [prefix, revision]
          properties:
            prefix: {type: string}
            revision: {$ref: '#/components/schemas/Revision'}
        violations: {$ref: '#/components/schemas/Violations'}
        keys_checked: {description: With `schema-conflict`., type: integer}
        complete: {description: With `schema-conflict`; every key was looked at., type: boolean}
        conflicts: {$ref: '#/components/schemas/Conflicts'}
        epoch: {description: The newest., type: integer}
        reason: {description: 'With `members-refused`, `access-refused` and `forbidden`.', type: string}
        identity: {description: 'With `forbidden`: who the caller is.', type: string}
        missing:
          description: With `forbidden` for want of a right. Any one of the verbs would do.
          type: object
          required: [realm, verbs]
          properties:
            realm: {type: string, enum: [config, locks, members]}
            verbs: {type: array, items: {$ref: '#/components/schemas/Verb'}}
            name: {type: string}
            prefix: {type: string}
        plan: {$ref: '#/components/schemas/MemberPlan'}
        has_begun: {description: With `upgrade-blocked`; an earlier request began the rise., type: boolean}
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
