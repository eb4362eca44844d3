// This module has only types: those of the views, and the parts of the API's documents that the UI reads (docs/openapi.yaml).

/**
 * @typedef {Node | string | number | false | null | undefined} Leaf
 * @typedef {Leaf | ArrayLike<any>} Child
 * @typedef {{kind: string, name: string, query: URLSearchParams}} Place
 *
 * @typedef {{time: string, cluster_id: string, cluster_name?: string, leader_id: number, ready: boolean}} Beat
 * @typedef {{level: string, code: string, who: string, what: string, advice: string, alarm?: string}} Finding
 * @typedef {{member_id: number, name: string, role: string, wants_vote: boolean, heard: boolean,
 *     last_heard?: string, lag?: number, peer_address: string, client_address?: string, version?: string}} Member
 * @typedef {{member_id: number, leader_id: number, newest_epoch: number, voters: number, alive: number,
 *     quorum: number, members: Member[], findings: Finding[]}} Health
 * @typedef {{id: string, ttl: string, expires_in?: string}} Lease
 * @typedef {{enabled: boolean, identity: string, proof: string}} Access
 *
 * @typedef {{next_cursor?: string, isPartial: boolean}} Page
 * @typedef {{session: string, session_name: string, since: string, mode: string}} Claim
 * @typedef {Claim & {token: number, metadata: object, asked_to_let_go?: Note}} Holder
 * @typedef {{name: string, held: boolean, limit?: number, holders: Holder[], holder_count: number,
 *     queue_length: number, waited_since?: string, delay?: {until: string}, paused_for?: string}} ListedLock
 * @typedef {{session: string, session_name?: string, token: number, at: string, reason: string,
 *     author?: string, comment?: string, identity?: string}} Release
 * @typedef {ListedLock & {queue: (Claim & {position: number})[], next_position?: number,
 *     last_release?: Release}} Lock
 * @typedef {Page & {locks: ListedLock[]}} LockList
 * @typedef {{id: string, name: string, ttl: string, metadata: Record<string, unknown>, identity?: string,
 *     held: string[], held_count: number, waiting: string[], waiting_count: number, keys: number,
 *     ends_with_locks?: boolean, created_at: string, asked_to_let_go?: Note, isPartial?: boolean}} Session
 * @typedef {Page & {sessions: Session[], total?: number}} SessionList
 * @typedef {{token: number, label: string, attempt: number, host: string, session: string, started_at: string,
 *     ended_at?: string, state: string, exit_code?: number}} Run
 * @typedef {{name: string, every?: string, offset?: string, attempts: number, created_at: string, succeeded_at?: string,
 *     failures: number, overdue: boolean, run_count: number}} JobHead
 * @typedef {JobHead & Page & {runs: Run[]}} Job
 * @typedef {JobHead & {last_run?: Run}} ListedJob
 * @typedef {Page & {items: ListedJob[]}} JobList
 *
 * @typedef {{author?: string, reason?: string, identity?: string}} Note
 * @typedef {Note & {key: string, modified_at: string, size: number}} Item
 * @typedef {Page & {items: Item[], folders?: {prefix: string, keys?: number}[]}} KeyList
 * @typedef {Note & {kind: string, revision: number, version: number, time: string, expired?: boolean}} Version
 * @typedef {{key: string, kind: string}} KeyChange
 * @typedef {Note & {revision: number, time: string, puts: number, deletes: number, changes: KeyChange[], expired?: boolean}} LogEntry
 * @typedef {Page & {complete: boolean, complete_from: number, revisions: LogEntry[]}} Log
 * @typedef {Note & {name: string, prefix: string, revision: number, keys: number, bytes: number, time: string}} Tag
 * @typedef {Note & {key: string, revision: number, time: string}} DeletedKey
 * @typedef {Note & {event: string, revision: number, time?: string, key?: string, version?: number,
 *     lock?: string, token?: number, session?: string, comment?: string, name?: string, change?: string, expired?: boolean}} Change
 */

/**
 * `watches` returns the parameters of the pulse that triggers reloads. `isPolled` says whether the data can change without the pulse reporting it.
 * `filter` is also shown if the load fails, so that an invalid prefix can be corrected.
 * @template Data
 * @typedef {{title: (place: Place) => string, watches: (place: Place) => Record<string, string>, isPolled?: (data: Data) => boolean, filter?: (place: Place) => Child,
 *     load: (place: Place) => Promise<Data>, draw: (place: Place, data: Data) => Child[]}} View
 */

export {};
