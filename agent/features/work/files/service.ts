import { join } from 'node:path';
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { listPublic } from './listing.ts';
import { StagingArea } from './staging-area.ts';
import { readPublicFile } from './public-file.ts';
import { Transfers } from './transfers.ts';

export function start({ node, streams, settings, stateDirectory }: Platform): Service<'files'> {
  const staging = new StagingArea(join(stateDirectory, 'arrivals'));
  const transfers = new Transfers(node, streams, staging, settings.folders);
  return {
    streams: {
      'files.list': listPublic,
      'files.download': readPublicFile,
      async *'files.upload'(file, { from, upload }) {
        yield await staging.append(file, upload, from);
      },
    },
    api: {
      'files.list': ({ node: from, ...listing }, { signal }) => streams.open(from, 'files.list', listing, { signal }),
      'files.stat': ({ node: from, path }) => transfers.stat(from, path),
      'files.download': ({ node: from, ...range }, { signal }) => transfers.download(from, range, signal),
      'files.upload': async ({ node: to, ...file }, { body }) => ({ length: await transfers.upload(to, file, body) }),
      'file-read': async ({ node: from, ...file }) => {
        const { data, ...rest } = await transfers.read(from, file);
        return { ...rest, data: Buffer.from(data).toString('base64') };
      },
      'file-digest': async ({ node: from, path }) => transfers.digest(from, path),
      'file-bring': async ({ node: to, data, ...piece }) => ({
        there: await transfers.bring(to, { ...piece, data: Buffer.from(data, 'base64') }),
      }),
    },
    wire: wireHandlers(['file.read', 'file.digest', 'file.bring', 'folder.list'], (name, body, from) =>
      transfers.answer(name, body, from),
    ),
    provides: { staging, transfers },
  };
}
