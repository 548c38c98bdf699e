import type { Action, Panel } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { CONTENTS_NOTE, fileNameAt, textOfSection } from './file.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

const downloadAction = (api: ApiCaller): Action => ({
  label: 'Download a support bundle',
  method: 'support.bundle',
  input: {},
  primary: true,
  opens() {
    const name = fileNameAt(systemClock.wall());
    async function* open(signal: AbortSignal): AsyncGenerator<Uint8Array> {
      for await (const section of api.stream('support.bundle', {}, { signal })) yield utf8(textOfSection(section));
    }
    return { message: `Downloading ${name}.`, download: { name, size: undefined, open } };
  },
});

export const panels: readonly Panel[] = [
  {
    id: 'support',
    title: 'Report a failure',
    load: ({ api }) =>
      Promise.resolve([
        {
          kind: 'details',
          title: 'Support bundle',
          entries: [
            ['Contents', "The mesh's problems, and the checks and logs of each node, in one text file."],
            ['Privacy', CONTENTS_NOTE],
          ],
          actions: [downloadAction(api)],
        },
      ]),
  },
];
