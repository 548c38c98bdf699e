/** npm needs its registry, so the package is installed outside the virtual LAN and then used inside it. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { root } from '#test/bin/executables.ts';
import { followApiGuide, startOperatedAgent } from '#test/kit/api-guide.ts';

const folder = mkdtempSync(join(tmpdir(), 'robonet-npm-'));
const checkout = join(folder, 'checkout');
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|cache|userconfig))/.test(name)),
  ),
  // The machine's own Node (26 or newer) comes before the project's.
  PATH: `/usr/local/bin:/usr/bin:${process.env['PATH']}`,
  // Keeps node-gyp from downloading headers for the optional native parts of ssh2.
  npm_package_config_node_gyp_nodedir: '/nonexistent',
  npm_config_nodedir: '/nonexistent',
};
const run = async (cwd: string, program: string, ...words: string[]) =>
  (await promisify(execFile)(program, words, { cwd, env })).stdout;
const provisionFrom = (prefix: string, bin: string) =>
  run(
    root,
    process.execPath,
    'scripts/lab-shell.ts',
    '--',
    process.execPath,
    'test/lan/stage/provision-from-prefix.ts',
    prefix,
    bin,
  );

beforeAll(() => run(folder, 'git', 'clone', '--quiet', root, checkout));
afterAll(() => rmSync(folder, { recursive: true }));

test.concurrent('a tarball from npm pack installs commands that provision a host', { timeout: 900_000 }, async () => {
  const prefix = join(folder, 'global');
  // The executables are reused if they are current. The installation from git builds them anew.
  cpSync(join(root, 'dist'), join(checkout, 'dist'), { recursive: true, filter: (path) => !path.endsWith('/images') });
  const tarball = await run(checkout, 'npm', 'pack', '--silent', '--pack-destination', folder);
  await run(folder, 'npm', 'install', '--global', '--prefix', prefix, join(folder, tarball.trim()));
  expect(await provisionFrom(prefix, 'bin')).toMatch(/^attic +\S+ +online/m);
});

test.concurrent(
  'a project that installs from git provisions a host, and runs the examples of the API guide',
  { timeout: 900_000 },
  async ({ onTestFinished }) => {
    const project = join(folder, 'project');
    mkdirSync(project);
    await run(project, 'npm', 'init', '--yes');
    await run(project, 'npm', 'install', `git+file://${checkout}`);
    expect(await provisionFrom(project, 'node_modules/.bin')).toMatch(/^attic +\S+ +online/m);
    const agent = await startOperatedAgent();
    onTestFinished(agent.remove);
    await followApiGuide(project, agent);
  },
);
