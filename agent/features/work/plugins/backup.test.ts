import { expect, onTestFinished, test, vi } from 'vitest';
import { coversRequest, signedWritesOf } from '#agent/features/maintenance/backups/public/signed-writes.ts';
import { unpack } from '#agent/platform/codec/payload.ts';
import { startAgents } from '#test/kit/agents.ts';
import { writePlugin } from '#test/kit/plugins.ts';
import { kinds } from './backup.ts';

test("a restore's signature covers a plugin's grant and its author", async () => {
  const mesh = await startAgents(['attic']);
  onTestFinished(() => mesh.stop());
  const [attic] = mesh.agents;
  const platform = attic.platform('plugins');
  const requests = vi.spyOn(attic.node.store, 'requestApproval');
  const folder = writePlugin(mesh.folder, 'greet', '', { tier: 1 });
  const { err } = await attic.robonet(['plugin', 'install', folder, '--on', 'attic', '--sign', '--yes']);
  expect(requests, err).toHaveBeenCalledOnce();

  const plugins = kinds.find(({ kind }) => kind === 'plugin');
  const [item] = plugins.list(platform);
  await attic.client.call('plugins.set-author', { ...item.value.signer, status: 'pinned' });
  const restore = { nodes: platform.members.list(), nodeFor: String, read: (id) => plugins.readBlob(platform, id) };
  const signed = signedWritesOf((await plugins.plan(item, restore)).writes);
  const isCovered = ([transaction]) => {
    const writes = transaction.writes.map((each) => ({ ...each, value: unpack(each.value) }));
    return coversRequest(signed, { writes, stored: () => undefined });
  };
  expect(requests.mock.calls.map(isCovered)).toEqual([true, true]);
}, 60_000);
