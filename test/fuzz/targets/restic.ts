/** What roboNet parses of a restic repository, apart from JSON. */
import { BlobIndex, compact } from '#agent/features/maintenance/backups/restic/blob-index.ts';
import { blobsOfHeader, nameOf } from '#agent/features/maintenance/backups/restic/format.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

export const resticTargets: readonly FuzzTarget[] = [
  {
    name: 'restic',
    promise: "any file name survives its escapes, and the index finds each blob of a pack's header",
    seeds: () => [Buffer.alloc(74, 1), Buffer.alloc(41, 2), utf8(String.raw`caf\xe9\n\u00a0\U0001f600`)],
    tokens: ['\\x', '\\u', '\\U0010', 'ffff'].map(utf8),
    run: (input) => {
      const bytes = Buffer.from(input);
      const name = bytes.toString();
      promise(nameOf({ name }).length <= Buffer.byteLength(name), 'no escape makes a name longer');
      promise(nameOf({ name: name.replaceAll(/["\\]/g, '\\$&') }).toString() === name, 'quoted text returns');
      promise(nameOf({ name: bytes.toString('hex').replaceAll(/../g, '\\x$&') }).equals(bytes), 'escaped bytes return');

      const blobs = blobsOfHeader(bytes);
      // A header counts only if its lengths add up to the size of the pack.
      if (blobs.some(({ offset }) => offset >= 2 ** 32)) return false;
      const index = new BlobIndex();
      index.add(compact({ id: 'pack', blobs }));
      for (const { id, offset } of new Map(blobs.map((blob) => [blob.id.slice(0, 24), blob])).values())
        promise(id.length === 64 && index.find(id)?.offset === offset, 'a blob is found at its place');
      return blobs.length > 0;
    },
  },
];
