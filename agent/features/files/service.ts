/** The files feature inside the running agent. */
import { join } from 'node:path';
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { Arrivals } from './arrivals.ts';
import { Transfers } from './transfers.ts';

export function start({ node, settings, stateDirectory }: Platform): Service<'files'> {
  const arrivals = new Arrivals(join(stateDirectory, 'arrivals'));
  const transfers = new Transfers(node, arrivals, settings.folders);
  return {
    api: {
      'file-read': async ({ node: from, ...file }) => {
        const { data, ...rest } = await transfers.read(from, file);
        return { ...rest, data: Buffer.from(data).toString('base64') };
      },
      'file-digest': async ({ node: from, path }) => transfers.digest(from, path),
      'file-bring': async ({ node: to, data, ...piece }) => ({
        there: await transfers.bring(to, { ...piece, data: Buffer.from(data, 'base64') }),
      }),
    },
    wire: wireHandlers(['file.read', 'file.digest', 'file.bring', 'folder.list'], (name, body, from) => transfers.answer(name, body, from)),
    provides: { arrivals, transfers },
  };
}
