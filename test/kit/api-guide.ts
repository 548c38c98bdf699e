/** Runs the examples of docs/guides/api.md in a project that has the npm package, against a real agent on loopback. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { features } from '#agent/features.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { startAgent } from '#agent/runtime/runtime.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { runRobonet } from './command-line.ts';

const root = resolve(import.meta.dirname, '../..');
const guide = readFileSync(join(root, 'docs/guides/api.md'), 'utf8');
const example = (language: string) => guide.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;

const MISTAKES = `
import { connect } from 'robonet';
const mesh = connect();
// @ts-expect-error
mesh.call('kv.gte', { key: 'a' });
// @ts-expect-error
mesh.call('run', { comand: ['true'] });
// @ts-expect-error
mesh.call('kv.get');
// @ts-expect-error
mesh.call('kv.watch');
// @ts-expect-error
(await mesh.call('status')).nodes[0].nmae;
for await (const chunk of mesh.stream('objects.get', { name: 'a' })) chunk satisfies Uint8Array;
`;

/** One agent, attic, whose mesh is saved as the context `home` of its admin. */
export async function startOperatedAgent() {
  const folder = mkdtempSync(join(tmpdir(), 'operated-'));
  const start = (port: number) =>
    startAgent({
      features,
      settings: { ...settingsSchema.parse({}), discovery: false, port, name: 'attic', source: null },
      stateDirectory: join(folder, 'state'),
      runDirectory: folder,
      createNode: (options) => createMeshNode({ ...options, listenHosts: ['127.0.0.1'] }),
      log: () => undefined,
      fatal: (error) => expect.unreachable(String(error)),
    });
  let agent = await start(0);
  const { socketPath, node } = agent;
  const { port } = node;
  const operator = { HOME: join(folder, 'home'), ROBONET_CONTEXT: 'home' };
  const add = ['context', 'add', `127.0.0.1:${port}`, '--fingerprint', node.status().self.fingerprint];
  for (const words of [['init', 'home'], add])
    expect(await runRobonet(socketPath, words, undefined, { HOME: operator.HOME })).toMatchObject({ code: 0 });
  return {
    operator,
    local: { HOME: join(folder, 'nobody'), ROBONET_SOCKET: socketPath },
    stop: () => agent.stop(),
    start: async () => {
      agent = await start(port);
    },
    remove: () => agent.stop().then(() => rmSync(folder, { recursive: true })),
  };
}

export async function followApiGuide(
  project: string,
  { local, operator }: Awaited<ReturnType<typeof startOperatedAgent>>,
  name = 'robonet',
): Promise<void> {
  // The machine's own Node (26 or newer) comes before the project's.
  const PATH = `/usr/local/bin:/usr/bin:${process.env['PATH']}`;
  const run = (env: object, program: string, ...words: string[]) =>
    promisify(execFile)(program, words, { cwd: project, env: { PATH, ...env } }).then(
      ({ stdout }) => stdout,
      (error) => expect.unreachable(`${error.message}\n${error.stdout}`),
    );

  expect(await run(local, 'bash', '-ec', example('bash'))).toMatch(
    /"key":"garden\/pump","value":"on"[^]*\nwater at six\n$/,
  );
  expect(await run(local, 'python3', '-c', example('python'))).toBe('attic done 0 Linux\n\n');

  writeFileSync(join(project, 'example.mts'), example('ts').replace('robonet-client', name));
  writeFileSync(join(project, 'mistakes.mts'), MISTAKES.replace('robonet', name));
  await run(
    {},
    process.execPath,
    join(root, 'node_modules/typescript/bin/tsc'),
    '--strict',
    '--module',
    'nodenext',
    'example.mts',
    'mistakes.mts',
  );
  for (const env of [local, operator])
    expect(await run(env, 'node', 'example.mjs')).toMatch(
      /^attic is up\n[^]*exit 0: Linux\n\ngarden\/valve became open\nevent [A-Z_]+: .+\nRN-KV-002: .+\n$/,
    );
}
