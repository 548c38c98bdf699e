/** Sentences about what paired browsers may do. */
import { type AnyFrame, commandFrame, type NameType, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const APP: NameType = {
  nouns: 'app, application',
  list: async (api) => (await api.call('services.list', {})).map(({ name }) => name),
};

const reservation = (verb: string, synonyms: string, ...flags: readonly string[]): AnyFrame =>
  commandFrame({
    method: 'ui.reserve',
    commands: ['ui reserve'],
    examples: [`${verb} {app}`],
    verbs: `${verb}, ${synonyms}`,
    also: 'for admins, for administrators, only, again',
    slots: { app: { type: APP, isRequired: true } },
    command: ({ app }) => ['ui', 'reserve', app, ...flags],
    page: ({ app }) => ({ panel: 'apps', item: app }),
  });

export const vocabulary: Vocabulary = {
  topic: 'web page',
  frames: [
    reservation('reserve', 'keep managers from changing, stop managers from changing'),
    reservation('unreserve', 'stop reserving, end reservation, let managers change, allow managers to change', '--off'),
    commandFrame({
      method: 'ui.add-device',
      commands: ['ui confirm'],
      examples: ['confirm the paired device {name}'],
      verbs: 'confirm',
      slots: { name: { type: 'word', isRequired: true, after: 'paired device, manager' } },
      command: ({ name }) => ['ui', 'confirm', name],
    }),
  ],
};
