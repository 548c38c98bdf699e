/** What the executables load and compile, which decides how quickly a command starts. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Script } from 'node:vm';
import { describe, expect, onTestFinished, test } from 'vitest';
import { COMMAND_MODULES } from '#agent/command-modules.ts';
import { launcherFor } from '#scripts/executable/code-cache.ts';
import { agent, dist, run, startAgent } from '#test/bin/executables.ts';

const DEBUG = { NODE_DEBUG: 'robonet' };
/** The code that a command may load before its handler. The program has about 9 MB. */
const DECLARATION_BYTES_MAX = 200_000;
/** The code that a command which only asks the agent may load in all. The schema library alone would exceed it. */
const READER_BYTES_MAX = 240_000;
/** The same in a project's folder, where the command also parses the Compose file to find the app's name. */
const PROJECT_READER_BYTES_MAX = 420_000;

function piecesIn(log) {
  const lines = [...log.matchAll(/^ROBONET \d+: \S+: (\d+) bytes, code cache (\w+)(?: under flags (\w+))?$/gm)];
  return lines.map(([, bytes, verdict, flags]) => ({ bytes: Number(bytes), verdict, flags }));
}
const bytesIn = (log) => piecesIn(log).reduce((sum, { bytes }) => sum + bytes, 0);
const verdictsIn = (log) => [...new Set(piecesIn(log).map(({ verdict }) => verdict))];

test.each([...COMMAND_MODULES.keys()].filter((name) => name !== 'completion'))(
  '%s loads little before its handler, all of it compiled',
  async (name) => {
    const { code, stderr } = await run([agent, name, '--help'], DEBUG);
    expect(code).toBe(0);
    expect(verdictsIn(stderr)).toEqual(['accepted']);
    expect(bytesIn(stderr)).toBeLessThan(DECLARATION_BYTES_MAX);
  },
);

test('a command that only asks the agent loads no schemas and no file readers', async () => {
  const running = await startAgent([agent]);
  onTestFinished(running.stop);
  const robonet = (line) => run([agent, '--socket', running.socket, ...line.split(' ')], DEBUG);
  for (const line of ['status', 'app list', 'app logs wiki', 'app exec wiki -- true', 'kv list', 'service list']) {
    const { stderr } = await robonet(line);
    expect(verdictsIn(stderr), line).toEqual(['accepted']);
    expect(bytesIn(stderr), line).toBeLessThan(READER_BYTES_MAX);
  }
});

test("a command that needs only the names in a Compose file does not load the file's translation", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-project-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'compose.yaml');
  await writeFile(file, 'name: wiki\nservices:\n  web: {image: localhost/web}\n');
  const running = await startAgent([agent]);
  onTestFinished(running.stop);
  const { stderr } = await run([agent, '--socket', running.socket, 'app', 'logs'], { ...DEBUG, COMPOSE_FILE: file });
  expect(stderr).toContain('no app is called wiki');
  expect(bytesIn(stderr)).toBeLessThan(PROJECT_READER_BYTES_MAX);
});

test("the executable's own V8 flags leave the code cache of Node's modules valid", async () => {
  const { stderr } = await run([agent, '--socket', '/nonexistent', 'status'], { NODE_DEBUG_NATIVE: 'CODE_CACHE' });
  expect(stderr).toMatch(/Code cache of http .* is accepted/);
});

test('a code cache that V8 rejects changes nothing but the time', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-rejected-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const bytes = await readFile(agent);
  // A cache starts with a magic number and the hash of V8's version.
  const start = new Script('').createCachedData().subarray(0, 8);
  for (let at = bytes.indexOf(start); at >= 0; at = bytes.indexOf(start, at + 1)) bytes[at + 4] ^= 0xff;
  await writeFile(join(folder, 'robonet'), bytes, { mode: 0o755 });
  const { code, stdout, stderr } = await run([join(folder, 'robonet'), 'version', '--json'], DEBUG);
  expect(verdictsIn(stderr)).toEqual(['rejected']);
  expect({ code, stdout }).toEqual({ code: 0, stdout: (await run([agent, 'version', '--json'])).stdout });
});

describe.each([
  // The processors of a Raspberry Pi 3, 4 and 5.
  ['arm64', ['cortex-a53', 'cortex-a72', 'cortex-a76']],
  ['x64', ['Nehalem']],
])('V8 accepts the code cache on %s', (architecture, processors) => {
  const executable = join(dist, `robonet-linux-${architecture}`);
  const launcher = launcherFor(architecture);
  // `npm run test:integration` installs the emulator only on x86-64.
  const canRun = launcher !== undefined || process.arch === 'x64';

  test.runIf(canRun && architecture !== process.arch).each(processors)('with a %s', async (processor) => {
    const { code, stderr } = await run([...launcher, '-cpu', processor, executable, 'version'], DEBUG);
    expect([code, verdictsIn(stderr)]).toEqual([0, ['accepted']]);
  });

  test.runIf(canRun)('in provision', async () => {
    const { code, stderr } = await run([...launcher, join(dist, `provision-linux-${architecture}`), 'version'], DEBUG);
    expect([code, verdictsIn(stderr)]).toEqual([0, ['accepted']]);
  });

  test.runIf(canRun)('for a feature that loads after the agent has changed its V8 flags', async () => {
    const running = await startAgent([...launcher, executable], DEBUG);
    onTestFinished(running.stop);
    // The agent sets them ten seconds after its start, and a due timer runs before a request is read.
    await setTimeout(11_000);
    const earlier = running.log().length;
    await run([agent, '--socket', running.socket, 'workflow', 'list']);
    await expect.poll(() => piecesIn(running.log().slice(earlier)).length).toBeGreaterThan(0);
    const pieces = piecesIn(running.log());
    expect(pieces.at(-1).flags).not.toBe(pieces[0].flags);
    expect(verdictsIn(running.log())).toEqual(['accepted']);
  });
});
