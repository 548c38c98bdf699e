import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { adopt } from '#provisioner/watch/adopt.ts';
import { watchLan } from './watch.ts';

const lan = vi.hoisted(() => ({ scan: vi.fn() }));
vi.mock('#provisioner/discover/scan.ts', () => lan);
vi.mock('#provisioner/watch/adopt.ts');
vi.mock('#provisioner/watch/proofs.ts', () => ({ readProofs: () => ({ cardSecret: 'secret', hostKeys: [] }) }));
vi.mock('#provisioner/agents/agent-images.ts');
vi.mock('./colonize.ts', () => ({ findSponsor: async () => ({ meshId: 'mesh' }), parallelOf: () => 1 }));
vi.mock('./targets.ts', () => ({ hostsOf: () => [] }));

const failed = (code, isProven) => ({
  outcome: { kind: 'failed', fault: new Fault(code, 'failed') },
  isProven,
  leftovers: [],
});
const FINISHED = { outcome: { kind: 'already-member', fingerprint: 'F', warnings: [] }, isProven: true, leftovers: [] };

test('a member that may still have the key line is tried until it is finished, and needs a proof', async () => {
  const home = mkdtempSync(join(tmpdir(), 'watch-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const answers = {
    card: [failed('RN-PROV-001', false), failed('RN-PROV-021', true), FINISHED],
    desk: [failed('RN-PROV-006', false)],
    stranger: [failed('RN-PROV-059', false)],
  };
  const rows = Object.keys(answers).map((name) => {
    const unknown = { mac: null, maker: null };
    return {
      ...unknown,
      name,
      address: name,
      addresses: [name],
      standing: 'member',
      sshBanner: 'SSH-2.0',
      sshPort: 22,
    };
  });
  const stop = new AbortController();
  lan.scan.mockImplementation(async () => {
    if (lan.scan.mock.calls.length === 5) stop.abort();
    return { rows };
  });
  adopt.mockImplementation(async ({ host }) => answers[host.host].shift());
  const lines = [];
  const texts = { policy: 'all', cardKey: 'line' };
  await watchLan(
    {
      flag: () => false,
      value: (name) => (name === 'every' ? 1 : undefined),
      text: (name) => texts[name],
      texts: () => [],
    },
    {
      signal: stop.signal,
      env: { HOME: home },
      output: { line: (line) => lines.push(line), document: () => undefined },
    },
    { reach: { acceptsNewHostKeys: true, sharedSudoPassword: async () => null, bind: (host) => host } },
  );
  expect(adopt.mock.calls.map(([, { needsProof }]) => needsProof)).toEqual(Array(5).fill(true));
  expect(lines).toEqual([expect.stringMatching(/^card .* still has the secret/), 'card (card): is a member already']);
});
