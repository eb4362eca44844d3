// This module starts a throwaway Gavel member for tests. It requires Node.js.

import type {ClientOptions, Gavel} from './index.js';

/**
 * Starts a single member on free loopback ports, with its data in a temporary folder, and waits until it accepts
 * writes. It runs the program named by GAVELD, or else `gaveld` from PATH, without the GAVEL_* and GAVELD_* variables.
 */
export function startMember(): Promise<Member>;

/** A running member. It does not keep Node.js running, and is stopped when Node.js exits normally. */
export interface Member {
    /** The URL for clients. */
    readonly endpoint: string;
    /** The process ID of `gaveld`. */
    readonly pid: number;
    /** Creates a client for this member that ignores the GAVEL_* variables. */
    client(options?: ClientOptions): Gavel;
    /** Stops the member and deletes its data. */
    stop(): Promise<void>;
}
