/** Four real agents in a network namespace, driven only by the real command line, restic and rclone: `inside.ts ROBONET PART DIVISOR`. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { PeerView, UndoResult } from '#agent/features/security/sentinel/contract.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';

type Undone = Readonly<Record<'objects' | 'reverted' | 'intact', number>>;

export interface AgentFigures {
  readonly honest: Readonly<Record<'pruned' | 'synced' | 'alerts' | 'quarantines', number>>;
  /**
   * The result of an attack. `seconds` runs from the start of its command to the last observer's quarantine, and is
   * null if an observer did not quarantine the attacker.
   */
  readonly attack: Undone & { readonly seconds: number | null };
  readonly undoAll: Undone;
}

const [program = '', part = '', divisor = '1'] = process.argv.slice(2);
const OBJECTS = 10_000 / Number(divisor);
const DELETED = 2_000 / Number(divisor);
const KEPT = 10;
/** The nodes of the mesh. Only the laptop has the operator key. */
const NODES = ['laptop', 'attic', 'porch', 'shed'] as const;
type Node = (typeof NODES)[number];
const FIRST_PORT = 7_000;
const S3_PORT = 7_100;

// Agents do not announce loopback addresses, so without another interface they would link only to the first node.
const ADDRESS = '10.77.0.1';
execFileSync('ip', ['-batch', '-'], {
  input: `link add mesh0 type veth peer name mesh1\naddr add ${ADDRESS}/24 dev mesh0\nlink set mesh0 up\nlink set mesh1 up\n`,
});

const folder = mkdtempSync(join(tmpdir(), 'sentinel-'));
const agents = NODES.map((name, index) => {
  const places = ['--state-dir', join(folder, name, 'state'), '--run-dir', join(folder, name)];
  return spawn(program, ['agent', ...places, '--name', name, '--port', String(FIRST_PORT + index)], {
    stdio: 'ignore',
  });
});
try {
  await formMesh();
  const figures = await { honest: honestWork, attack, undoAll }[part as keyof AgentFigures]();
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await Promise.all(agents.filter((child) => child.kill()).map((child) => once(child, 'exit')));
  rmSync(folder, { recursive: true, force: true });
}

async function sh(node: Node, script: string): Promise<string> {
  const env = {
    PATH: process.env['PATH'],
    HOME: join(folder, node, 'home'),
    PROGRAM: program,
    SOCKET: join(folder, node, 'agent.sock'),
  };
  const prelude = 'robonet() { "$PROGRAM" --socket "$SOCKET" "$@"; }; mkdir -p "$HOME"';
  const beganAt = performance.now();
  const { stdout } = await promisify(execFile)('bash', ['-eo', 'pipefail', '-c', `${prelude}; ${script}`], {
    cwd: folder,
    env,
    maxBuffer: 2 ** 26,
  });
  const seconds = (performance.now() - beganAt) / 1_000;
  if (seconds > 3) process.stderr.write(`${seconds.toFixed(0)} s on ${node}: ${script.slice(-70)}\n`);
  return stdout.trim();
}

async function retry(node: Node, script: string): Promise<void> {
  await waitFor(script, { withinMs: 60_000, everyMs: 500 }, () => sh(node, script));
}

async function formMesh(): Promise<void> {
  await retry('laptop', 'robonet init bench --no-start');
  for (const name of NODES.slice(1)) {
    await retry(
      name,
      `echo ${await sh('laptop', 'robonet invite --quiet')} | robonet join --no-start --token-file - --peer ${ADDRESS}:${FIRST_PORT}`,
    );
    await retry('laptop', `robonet node verify ${name}`);
  }
  await retry('shed', 'robonet node attic --ping 1; robonet node porch --ping 1');
  await retry(
    'laptop',
    `echo first | robonet store put - first; [ $(robonet store status --json | grep -o '"hasKey":true' | wc -l) = ${NODES.length} ]`,
  );
}

/**
 * Counts false alerts during legitimate bulk deletions. One node deletes what another has written, which is the case
 * most like an attack.
 */
async function honestWork(): Promise<AgentFigures['honest']> {
  for (const name of ['attic', 'porch'] as const)
    await sh(name, `robonet store s3 --listen ${S3_PORT + NODES.indexOf(name)}`);
  const s3 = (node: Node, script: string): Promise<string> =>
    sh(
      node,
      `eval "$(robonet store s3 --env)"; export RESTIC_PASSWORD=bench RESTIC_REPOSITORY="s3:$AWS_ENDPOINT_URL/backups"; ${script}`,
    );
  const deletedBy = async (script: string, path: string): Promise<number> => {
    const count = async (): Promise<number> =>
      Number(await s3('porch', `rclone lsf -R --files-only --fast-list robonet:${path} | wc -l`));
    const before = await count();
    await s3('porch', script);
    return before - (await count());
  };
  // Pack files that no index names, as interrupted backups leave them. Thousands of real snapshots would take an hour.
  writeFiles('packs', DELETED, (index) => {
    const id = hash('sha256', String(index));
    return [`${id.slice(0, 2)}/${id}`, String(index)];
  });
  writeFiles('kept', KEPT, (index) => [String(index), `kept ${index}`]);
  const upload = 'rclone copy --transfers 16 --no-check-dest --s3-no-head packs';
  await s3('attic', `restic init; restic backup kept; ${upload} robonet:backups/data; ${upload} robonet:synced`);
  const pruned = await deletedBy('restic prune', 'backups/data');
  const synced = await deletedBy('rclone sync --fast-list kept robonet:synced', 'synced');
  await sh(
    'porch',
    'robonet store put packs own; robonet store rm -r own; for n in 1 2 3 4 5; do robonet run --all -- true; done',
  );
  const codes = NODES.flatMap(eventsOf).map(({ code }) => code);
  const count = (pattern: RegExp): number => codes.filter((code) => pattern.test(code)).length;
  return {
    pruned,
    synced: synced + KEPT,
    alerts: count(/^SENTINEL_ALERT/),
    quarantines: count(/^SENTINEL_(QUARANTINE|DISCONNECT|WITHHELD)/),
  };
}

async function attack(): Promise<AgentFigures['attack']> {
  await storeOriginals();
  const beganAt = Date.now();
  await sh('shed', 'robonet store put garbage photos || true');
  const observers = NODES.filter((name) => name !== 'shed');
  const views = await Promise.all(
    observers.map(async (name) => JSON.parse(await sh(name, 'robonet sentinel explain shed --json')) as PeerView),
  );
  const times = views.flatMap(({ history }) => history.find(({ text }) => text.includes('is quarantined'))?.at ?? []);
  return {
    ...(await undo()),
    seconds: times.length < observers.length ? null : (Math.max(...times) - beganAt) / 1_000,
  };
}

async function undoAll(): Promise<AgentFigures['undoAll']> {
  await sh('laptop', 'robonet sentinel mode observe');
  await storeOriginals();
  await sh('shed', 'robonet store put garbage photos');
  return undo();
}

async function storeOriginals(): Promise<void> {
  writeFiles('original', OBJECTS, (index) => [String(index), `original ${index}`]);
  writeFiles('garbage', OBJECTS, (index) => [String(index), randomBytes(16).toString('hex')]);
  await sh('laptop', 'robonet store put original photos');
}

/**
 * Reverts the attacker's changes with `sentinel undo`. A third node then downloads all files, to count the intact ones.
 */
async function undo(): Promise<Undone> {
  const { reports } = JSON.parse(
    await sh('laptop', 'robonet sentinel undo shed --since 2h --yes --json'),
  ) as UndoResult;
  await sh('attic', 'robonet store get photos copy');
  const isIntact = (_: unknown, index: number): boolean =>
    readFileSync(join(folder, 'copy', String(index)), 'utf8') === `original ${index}`;
  return {
    objects: OBJECTS,
    reverted: reports.find(({ what }) => what === 'objects')?.reverted ?? 0,
    intact: Array.from({ length: OBJECTS }).filter(isIntact).length,
  };
}

function writeFiles(
  name: string,
  count: number,
  fileAt: (index: number) => readonly [path: string, text: string],
): void {
  for (let index = 0; index < count; index += 1) {
    const [path, text] = fileAt(index);
    mkdirSync(dirname(join(folder, name, path)), { recursive: true });
    writeFileSync(join(folder, name, path), text);
  }
}

function eventsOf(node: Node): readonly EventRecord[] {
  const lines = readFileSync(join(folder, node, 'state/events.jsonl'), 'utf8').split('\n');
  return lines.filter((line) => line.includes('"SENTINEL_')).map((line) => JSON.parse(line) as EventRecord);
}
