/** Runs the examples of the maintenance guides on real agents, and checks the hand-written list of settings. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { loadCatalog } from '#agent/features/cluster/config/public/catalog.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';

function section(page: string, heading: string): string {
  const text = readFileSync(join(import.meta.dirname, '..', page), 'utf8');
  return text.split(`# ${heading}\n`)[1]!.split('\n## ')[0]!;
}

test('docs/reference/node.md lists exactly the settings that exist', async () => {
  const rows = [...section('docs/reference/node.md', 'Settings').matchAll(/^\| (`[^|]+) \|/gm)];
  const listed = rows.flatMap(([, names]) => names!.replaceAll('`', '').split(', '));
  const existing = new Set([
    ...Object.keys(settingsSchema.shape),
    ...(await loadCatalog(features)).map(({ name }) => name),
  ]);
  expect(listed.sort()).toEqual([...existing].sort());
});

describe('the first example under a heading', { timeout: 90_000 }, () => {
  let mesh: TestAgents;
  beforeEach(async () => {
    mesh = await startAgents(['laptop', 'attic', 'shed']);
  }, 60_000);
  afterEach(() => mesh.stop());

  async function follow(agent: TestAgent, page: string, heading: string): Promise<string> {
    const [, block] = /```sh\n([^]+?)```/.exec(section(page, heading))!;
    let printed = '';
    for (const line of block!.trim().split('\n')) {
      const [, ...words] = line.replace(/ *#.*/, '').replace('/media/usb', mesh.folder).split(' ');
      const { code, out, err } = await agent.robonet(words);
      expect(code, `${line}\n${err}`).toBe(0);
      printed += out;
    }
    return printed;
  }

  const members = async () =>
    JSON.parse((await mesh.agents[0]!.robonet(['status', '--json'])).out).nodes.filter(
      ({ liveness }) => liveness === 'up',
    );

  test('retires a node', async () => {
    expect(await follow(mesh.agents[0]!, 'docs/guides/managing-nodes.md', 'Retire a node')).toContain(
      'shed is safe to unplug.',
    );
    await eventually(async () => expect((await members()).map(({ name }) => name).sort()).toEqual(['attic', 'laptop']));
  });

  test('replaces a key', async () => {
    await follow(mesh.agents[1]!, 'docs/guides/recovery.md', "Replace a node's key");
    await eventually(async () =>
      expect((await mesh.agents[0]!.robonet(['events', '--json'])).out).toContain('KEY_ROTATED'),
    );
  });

  test('removes stolen and dead boards', async () => {
    await Promise.all(mesh.agents.slice(1).map((agent) => agent.stop()));
    await follow(mesh.agents[0]!, 'docs/guides/recovery.md', 'A board is dead or stolen');
    expect((await mesh.agents[0]!.robonet(['audit', '--json'])).out).toMatch(
      /member-bar[^]+member-unbar[^]+member-remove/,
    );
  });
});
