// All programs share this module. Each gets a member's address and a name for its lock and keys.
declare const process: {argv: string[]};

export const [address, name] = process.argv.slice(2);
export const key = `${name}/bytes`;
export const prefix = `${name}/`;
export const metadata = {host: 'a', tries: [1, 2]};
export const bytes = Uint8Array.from({length: 256}, (_, at) => at);
export const base64 = btoa(String.fromCharCode(...bytes));
export const binary = {'Content-Type': 'application/octet-stream'};
export const text = 'grün';

export function check(holds: unknown, what: string): asserts holds {
    if (!holds) throw new Error(`not so: ${what}`);
}

export function same(got: unknown, wanted: unknown): void {
    check(JSON.stringify(got) === JSON.stringify(wanted), `${JSON.stringify(got)} is ${JSON.stringify(wanted)}`);
}

export async function sameBytes(got: Blob | undefined): Promise<void> {
    check(got, 'there is a value');
    same([...new Uint8Array(await got.arrayBuffer())], [...bytes]);
}

// The final line shows that the program ran to its end.
export function run(program: () => Promise<void>): void {
    void program().then(() => console.log('done'));
}
