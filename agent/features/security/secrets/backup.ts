import { secretTitle } from '#mesh/approvals/secret-titles.ts';
import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { renamedSecret } from './public/app-secrets.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import { Fault } from '#core/errors/fault.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { errors } from './errors.ts';

const saved = z.object({
  /** The names of the nodes that can read the secret; null for every node except remote devices. */
  nodes: z.array(z.string()).nullable(),
  /**
   * The readers that were remote devices at the time of the backup. A node that was marked as remote later does not get
   * the secret back.
   */
  devices: z.array(z.string()).optional(),
});

const secrets: StateKind<z.infer<typeof saved>> = {
  kind: 'secret',
  schema: saved,
  list: async (platform) => {
    const service = await platform.use('secrets');
    const members = platform.members.list();
    const { entries } = platform.store.at('approved/', envelope).local.list('');
    return entries.map(({ key: name, value: { ephemeralKey } }) => {
      const readers = members.filter(({ aid }) => service.readers(name).includes(aid));
      const devices = readers
        .filter(isRemote)
        .map((node) => node.name)
        .sort();
      const nodes =
        readers.length === members.length && devices.length === 0 ? null : readers.map((node) => node.name).sort();
      if (readers.length === 0)
        return { name, value: { nodes }, omitted: [`${secretTitle(name)}, which no node can read`] };
      // The ephemeral key makes the blob's id unique, because it is new for each value of the secret.
      return {
        name,
        value: { nodes, ...(devices.length > 0 && { devices }) },
        blobs: [{ id: `${name} ${ephemeralKey}`, on: readers.map(({ aid }) => aid).sort() }],
      };
    });
  },
  blobAccess: () => 'private',
  async *readBlob(platform, id) {
    const [name = '', ephemeralKey] = id.split(' ');
    const service = await platform.use('secrets');
    // Refuse a different value of the secret: later backups reuse the blob, so a wrong value under this id would stay
    // in them.
    if (platform.store.at('approved/', envelope).local.get(name)?.value.ephemeralKey !== ephemeralKey)
      throw new Fault(errors.secretNotFound, `${platform.members.self().name} has another version of it`);
    yield Buffer.from(await service.read(name, 'the backup', { allowStale: true, isUse: false }));
  },
  isLost: ({ nodes: readers }, nodes) => readers !== null && !nodes.some(({ name }) => readers.includes(name)),
  plan: async ({ name: original, value, blobs = [] }, { api, approve, copy, nodes: all, nodeFor, readPrivate }) => {
    const text = await readPrivate(blobs[0]?.id ?? '');
    const name = renamedSecret(original, copy);
    const { nodes: members, self } = await api.call('status', {});
    const isLeftOut = (node: string): boolean =>
      members.some(
        (each) =>
          each.name === node &&
          isRemote(each) &&
          (each.liveness !== 'up' || value.devices?.map(nodeFor).includes(node) !== true),
      );
    const wanted = value.nodes?.map(nodeFor) ?? all.map((node) => node.name);
    const nodes = [...new Set(wanted.map((node) => (isLeftOut(node) ? self.name : node)))];
    const readers = await api.call('secrets.readers', { name, nodes });
    return {
      notes: [`for ${nodes.join(', ')}`],
      writes: [
        {
          key: `secrets/approved/${name}`,
          value: { readers: readers.map(({ aid, key }) => ({ aid, key })) },
          except: ['ephemeralKey', 'ciphertext', 'setAt', 'readers.*.wrappedKey'],
        },
      ],
      apply: () => api.call('secrets.set', { name, envelope: seal(name, text, readers) }).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [secrets];
