/** Three nodes of roboNet or of Garage on loopback, each with three copies and with fsync before every acknowledgement. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addAddress } from '#bench/loopback-mesh.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { BUCKET, REGION, type S3Access, send } from './client.ts';

export interface Cluster extends S3Access {
  readonly processes: readonly ChildProcess[];
}

const NODES = [0, 1, 2];

const output = (program: string, words: readonly string[], input = ''): string =>
  execFileSync(program, words, { input, stdio: 'pipe' }).toString().trim();
const retry = async <Value>(what: string, attempt: () => Promise<Value> | Value): Promise<Value> =>
  (await waitFor(what, { withinMs: 60_000, everyMs: 300 }, async () => attempt())).value;

export async function startRobonet(program: string, folder: string, firstPort: number): Promise<Cluster> {
  const on = (node: number, words: readonly string[], input?: string): string =>
    output(program, ['--socket', join(folder, `${node}/agent.sock`), ...words], input);
  await addAddress();
  const processes = NODES.map((node) => {
    const places = ['--state-dir', join(folder, `${node}/state`), '--run-dir', join(folder, `${node}`)];
    return spawn(program, ['agent', ...places, '--name', `n${node}`, '--port', String(firstPort + node)], {
      stdio: 'ignore',
      env: { ...process.env, ...MALLOC_ENVIRONMENT },
    });
  });
  await retry('the first agent', () => on(0, ['init', 'bench', '--no-start']));
  for (const node of NODES.slice(1))
    await retry('a join', () =>
      on(
        node,
        ['join', '--no-start', '--token-file', '-', '--peer', `127.0.0.1:${firstPort}`],
        on(0, ['invite', '--quiet']),
      ),
    );
  for (const node of NODES.slice(1)) await retry('a verification', () => on(0, ['node', 'verify', `n${node}`]));
  const port = firstPort + NODES.length;
  const access = { ...(JSON.parse(on(0, ['store', 's3', '--listen', String(port), '--json'])) as S3Access), port };
  await retry(
    'three nodes with the key',
    () => on(0, ['store', 'status', '--json']).match(/"hasKey":true/g)?.length === NODES.length || undefined,
  );
  await send(access, 'PUT', '');
  return { ...access, processes };
}

/** Starts three Garage nodes. Compression is off, because the data is random and roboNet does not compress. */
export async function startGarage(program: string, folder: string, firstPort: number): Promise<Cluster> {
  const secret = randomBytes(32).toString('hex');
  const configOf = (node: number): string => join(folder, `${node}.toml`);
  const on = (node: number, ...words: readonly string[]): string => output(program, ['-c', configOf(node), ...words]);
  mkdirSync(folder);
  const processes = NODES.map((node) => {
    const config = `metadata_dir = "${folder}/${node}/meta"
data_dir = "${folder}/${node}/data"
replication_factor = 3
metadata_fsync = true
data_fsync = true
compression_level = "none"
rpc_bind_addr = "127.0.0.1:${firstPort + node}"
rpc_public_addr = "127.0.0.1:${firstPort + node}"
rpc_secret = "${secret}"
[s3_api]
s3_region = "${REGION}"
api_bind_addr = "127.0.0.1:${firstPort + NODES.length + node}"
`;
    writeFileSync(configOf(node), config, { mode: 0o600 });
    return spawn(program, ['-c', configOf(node), 'server'], { stdio: 'ignore', env: { RUST_LOG: 'error' } });
  });
  for (const node of NODES) {
    const address = await retry('a Garage node', () => on(node, 'node', 'id', '--quiet'));
    if (node > 0) await retry('a connection', () => on(0, 'node', 'connect', address));
    await retry('a role', () => on(0, 'layout', 'assign', '-z', `zone${node}`, '-c', '100G', address.slice(0, 16)));
  }
  on(0, 'layout', 'apply', '--version', '1');
  const access = { port: firstPort + NODES.length, accessKeyId: `GK${secret.slice(0, 24)}`, secretAccessKey: secret };
  await retry('a bucket', () => on(0, 'bucket', 'create', BUCKET));
  on(0, 'key', 'import', '--yes', access.accessKeyId, secret);
  on(0, 'bucket', 'allow', '--read', '--write', BUCKET, '--key', access.accessKeyId);
  return { ...access, processes };
}
