import * as z from 'zod';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import type { StateKind } from '#agent/platform/feature.ts';
import { listPermissions } from './model/manifest.ts';
import { type Author, author, release } from './model/schemas.ts';
import { encodePackage, receivePackage } from './package/package.ts';
import { PackageCache } from './storage/package-cache.ts';
import { KEYS, Records } from './storage/records.ts';

const saved = release.pick({ digest: true, signer: true }).extend({ nodes: z.array(z.string()) });

const authorWrite = ({ name, key, status }: Author): ExpectedWrite => ({
  key: `plugins/${KEYS.authors}${key}`,
  value: { name, key, status: status === 'revoked' ? status : 'pinned' },
});

const authors: StateKind<Author> = {
  kind: 'plugin author',
  schema: author,
  list: ({ store }) =>
    store
      .at(KEYS.authors, author)
      .local.list('')
      .entries.map(({ value }) => ({ name: value.key, label: value.name, value })),
  plan: ({ value: { name, key, status } }, { api, approve }) => ({
    writes: [authorWrite({ name, key, status })],
    grants: status === 'revoked' ? [] : [`trust in the key ${key}`],
    apply: () =>
      api.call('plugins.set-author', { name, key, status: status === 'revoked' ? status : 'pinned' }).then(approve),
  }),
};

const plugins: StateKind<z.infer<typeof saved>> = {
  kind: 'plugin',
  schema: saved,
  list: (platform) =>
    new Records(platform).all().map(({ key: name, value }) => {
      const { digest, signer } = value.releases[0];
      const nodes = value.nodes.flatMap((aid) => platform.members.get(aid)?.name ?? []);
      return { name, value: { digest, signer, nodes }, blobs: [{ id: digest }], omitted: ['what plugins have stored'] };
    }),
  async *readBlob(platform, id) {
    yield encodePackage(await new PackageCache(platform).obtain(saved.shape.digest.parse(id), []));
  },
  plan: async ({ value: { digest, signer, nodes } }, { api, approve, nodes: online, nodeFor, read }) => {
    const { manifest } = await receivePackage(read(digest));
    const on = [...new Set(nodes.map(nodeFor))];
    const targets = online
      .filter(({ name }) => on.includes(name))
      .map(({ aid }) => aid)
      .sort();
    const { name, version, tier } = manifest;
    const grant = { key: signer?.key ?? '', version, tier, permissions: listPermissions(manifest), nodes: targets };
    return {
      writes: [
        ...(signer === null ? [] : [authorWrite({ ...signer, status: 'pinned' })]),
        // The installation's value is not fixed here: only the grant gives rights, and a member can write the
        // installation without the voters.
        { key: `plugins/${KEYS.installations}${name}`, value: {}, except: ['*'] },
        { key: `plugins/${KEYS.grants}*/${digest}`, value: grant },
      ],
      grants: [...listPermissions(manifest), ...(signer === null ? [] : [`trust in the key ${signer.key}`])],
      notes: [`on ${on.join(', ')}`],
      apply: async () => {
        // The signer is trusted explicitly, because the admin who signed the plugin may have lost their key together
        // with the mesh.
        const known = await api.call('plugins.authors', {});
        if (signer !== null && !known.some(({ key }) => key === signer.key))
          await approve(await api.call('plugins.set-author', { ...signer, status: 'pinned' }));
        const { revision } = await api.call('plugins.stage', { on }, { body: read(digest) });
        await approve(await api.call('plugins.install', { digest, on, ifRevision: revision }));
      },
    };
  },
};

export const kinds: readonly StateKind[] = [authors, plugins];
