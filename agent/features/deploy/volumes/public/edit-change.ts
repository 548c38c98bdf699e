/** The change that replaces the text of a file in a volume. */
import { Readable } from 'node:stream';
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { serviceOfSet } from './node-sets.ts';

export const editFile = defineChange({
  name: 'volumes.edit-file',
  summary: 'Replace the text of a file in a volume, unless the file has changed since it was read.',
  method: 'volumes.write-file',
  input: z.strictObject({
    volume: z.string().describe('SERVICE/VOLUME'),
    path: z.string(),
    text: z.string(),
    ifSha256: z.string().describe('of the file as it was read'),
  }),
  withoutSecrets: (given) => ({ ...given, text: '' }),
  async plan({ volume, path, ifSha256 }, { api }) {
    await api.call('volumes.write-file', { volume, path, ifSha256, bytes: 0, dryRun: true });
    return { steps: [`save ${path} in the volume ${volume}`], resolved: null };
  },
  async run(_, { api, input: { text, ...file } }) {
    const content = Buffer.from(text);
    await api.call('volumes.write-file', { ...file, bytes: content.length }, { body: Readable.from([content]) });
    const app = serviceOfSet(file.volume.replace(/\/.*/s, ''));
    return { message: `Saved ${file.path}. Restart ${app} if it reads this file only when it starts.` };
  },
});
