/** A member that was admitted without a person, in a mesh that stores a file and runs workers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { eventually, startAgents, untilLinked } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { startWebhook } from '#test/kit/webhook.ts';

hideFromAgents('systemd');
let mesh, a, stranger, hook;

async function succeed(...words) {
  const result = await a.robonet(words);
  expect(result, result.err).toMatchObject({ code: 0 });
  return result;
}
const problems = async () => JSON.parse((await a.robonet(['status', '--json'])).out).problems;

beforeAll(async () => {
  hook = await startWebhook();
  mesh = await startAgents(['a'], { outsiders: ['stranger'] });
  [a] = mesh.agents;
  [stranger] = mesh.outsiders;
  const file = join(mesh.folder, 'alerts.yaml');
  writeFileSync(file, `receivers: [{webhook: "${hook.url}"}]`);
  await succeed('alerts', 'apply', file);
  await succeed('store', 'put', file);
  await succeed('worker', 'start', 'jobs', '--all', '--', 'echo', '{}');
  const { token } = await a.client.call('invite', { unattended: true });
  await stranger.node.join({ mode: 'token', token, peers: [`${a.host}:7411`] });
  await untilLinked([a, stranger]);
  await sleep(1.5 * MINUTE);
}, 60_000);
afterAll(async () => {
  await mesh.stop();
  hook.close();
});

test('raises no problem except the question whether it is yours', async () => {
  const added = (await problems()).filter(({ code }) => code !== 'BACKUP_MISSING');
  expect(added).toMatchObject([{ code: 'NEWCOMER_UNCONFIRMED', severity: 'notice' }]);
});

test('reaches the alert receiver once', () => {
  const questions = hook.requests.filter(({ body }) => body.includes('stranger'));
  expect(questions.map(({ body }) => body)).toEqual([expect.stringContaining('Is it yours?')]);
});

test('fails no command for all nodes, and runs none', async () => {
  for (const options of [[], ['--canary', '1', '--batch', '1']]) {
    const { out } = await succeed('run', '--all', ...options, '--json', '--', 'true');
    expect(JSON.parse(out).results.map(({ node }) => node.name)).toEqual(['a']);
  }
});

test('becomes a working node with the command that the question offers', async () => {
  const { next } = (await problems()).find(({ code }) => code === 'NEWCOMER_UNCONFIRMED');
  await succeed(.../`robonet (.*?)`/.exec(next)[1].split(' '), '--yes');
  await eventually(async () => expect((await succeed('pool', 'status', 'jobs')).out).toContain('stranger'));
  expect((await problems()).map(({ code }) => code)).not.toContain('NEWCOMER_UNCONFIRMED');
});
