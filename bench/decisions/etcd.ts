/**
 * Runs three etcd members, and calls them with gRPC over plain HTTP/2, as etcd's own client does. A put is one message
 * with a length-delimited key and value.
 */
import { spawn } from 'node:child_process';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { join } from 'node:path';
import { type Deciders, measureWrites, VALUE_BYTES } from './deciders.ts';

const NAMES = ['one', 'two', 'three'] as const;
const FIRST_PORT = 23_790;
const START_MS_MAX = 20_000;
const REPEAT_MS = 20;

/**
 * Starts an etcd cluster of three members. `electionMs` is its shortest election timeout; heartbeats come ten times as
 * often.
 */
export async function startEtcd(folder: string, electionMs: number): Promise<Deciders> {
  const address = (at: number, kind: 0 | 1): string => `http://127.0.0.1:${String(FIRST_PORT + 2 * at + kind)}`;
  const cluster = NAMES.map((name, at) => `${name}=${address(at, 1)}`).join();
  const children = NAMES.map((name, at) => {
    const words = [
      '--name',
      name,
      '--data-dir',
      join(folder, name),
      '--initial-cluster',
      cluster,
      '--initial-cluster-state',
      'new',
      '--log-level',
      'error',
    ];
    for (const option of ['--listen-client-urls', '--advertise-client-urls']) words.push(option, address(at, 0));
    for (const option of ['--listen-peer-urls', '--initial-advertise-peer-urls']) words.push(option, address(at, 1));
    words.push('--heartbeat-interval', String(electionMs / 10), '--election-timeout', String(electionMs));
    return spawn('etcd', words, { stdio: 'ignore' });
  });
  const clients = await Promise.all(NAMES.map(async (_, at) => clientOf(address(at, 0))));
  const leader = await leaderOf(clients);
  const one = clients[leader] ?? fail();
  return {
    pids: children.flatMap(({ pid }) => pid ?? []),
    load: async (inFlight, ms) => measureWrites(inFlight, ms, async (key) => put(one, key)),
    async loseLeader(signal) {
      const lost = await leaderOf(clients);
      const at = Date.now();
      children[lost]?.kill(signal);
      const other = clients[(lost + 1) % NAMES.length] ?? fail();
      // etcd holds a request for seconds while there is no leader, so repeat the write, and count the first success.
      const tookMs = await new Promise<number>((resolve) => {
        const repeat = setInterval(() => {
          put(other, 'after').then(
            () => {
              clearInterval(repeat);
              resolve(Date.now() - at);
            },
            () => undefined, // nobody led
          );
        }, REPEAT_MS);
      });
      children[lost]?.kill('SIGCONT');
      return tookMs;
    },
    async stop() {
      for (const client of clients) client.destroy();
      for (const child of children) child.kill('SIGKILL');
      await Promise.all(
        children.map(
          async (child) => child.exitCode ?? child.signalCode ?? new Promise((resolve) => child.once('exit', resolve)),
        ),
      );
    },
  };
}

/** Connects to an etcd member, retrying until it listens. */
async function clientOf(address: string): Promise<ClientHttp2Session> {
  const since = Date.now();
  for (;;) {
    const client = connect(address);
    const isOpen = await new Promise<boolean>((resolve) => {
      client.once('connect', () => resolve(true));
      client.on('error', () => resolve(false)); // later ones are of its being killed
    });
    if (isOpen) return client;
    if (Date.now() - since > START_MS_MAX) throw new Error(`nobody listens at ${address}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function fail(): never {
  throw new Error('there is no such member');
}

/**
 * Returns the index of the client that is connected to the leader. `Maintenance.Status` names the leader in field 4,
 * and the responding member in field 2 of the header.
 */
async function leaderOf(clients: readonly ClientHttp2Session[]): Promise<number> {
  const since = Date.now();
  for (;;) {
    for (const [at, client] of clients.entries()) {
      const status = await call(client, '/etcdserverpb.Maintenance/Status', Buffer.alloc(0)).catch(() => null);
      const fields = status === null ? new Map<number, bigint | Buffer>() : fieldsOf(status);
      const header = fields.get(1);
      const self = header instanceof Buffer ? fieldsOf(header).get(2) : undefined;
      if (self !== undefined && fields.get(4) === self) return at;
    }
    if (Date.now() - since > START_MS_MAX) throw new Error('etcd has elected nobody');
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function fieldsOf(message: Buffer): Map<number, bigint | Buffer> {
  const fields = new Map<number, bigint | Buffer>();
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = message[at] ?? 0;
      at += 1;
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const head = Number(varint());
    if (head % 8 === 0) fields.set(head >> 3, varint());
    else {
      const length = Number(varint());
      fields.set(head >> 3, message.subarray(at, at + length));
      at += length;
    }
  }
  return fields;
}

async function put(client: ClientHttp2Session, key: string): Promise<void> {
  const value = Buffer.alloc(VALUE_BYTES, 7);
  const request = Buffer.concat([
    Buffer.of(10, key.length),
    Buffer.from(key),
    Buffer.of(18, (value.length & 127) | 128, value.length >> 7),
    value,
  ]);
  await call(client, '/etcdserverpb.KV/Put', request);
}

async function call(client: ClientHttp2Session, path: string, message: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const stream = client.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const parts: Buffer[] = [];
    let status: unknown;
    stream.on('response', (headers) => {
      status = headers['grpc-status'] ?? status;
    });
    stream.on('trailers', (headers: IncomingHttpHeaders) => {
      status = headers['grpc-status'] ?? status;
    });
    stream.on('data', (part: Buffer) => parts.push(part));
    stream.on('error', reject);
    stream.on('close', () => {
      if (String(status) === '0') resolve(Buffer.concat(parts).subarray(5));
      else reject(new Error(`gRPC status ${String(status)}`));
    });
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    stream.end(Buffer.concat([head, message]));
  });
}
