import { defineChange } from '#agent/platform/changes/change.ts';
import type { UserSettings } from './common/settings.ts';
import { contract } from './contract.ts';

type Phrases = UserSettings['phrases'];

export const configureVoice = defineChange({
  name: 'voice.configure',
  summary: "Change a user's voice settings or phrases.",
  method: 'voice.configure',
  input: contract.api['voice.configure'].input.omit({ dryRun: true }),
  isDirect: true,
  async plan({ user, changes }, { api }) {
    const before = await api.call('voice.settings', { user });
    const after = await api.call('voice.configure', { user, changes, dryRun: true });
    const changesSettings = Object.keys(changes).some((name) => name !== 'phrases');
    const steps = [
      ...(changesSettings ? ['change these settings'] : []),
      ...phraseSteps(before.phrases, after.phrases),
    ];
    return { steps: steps.map((step) => `${step} for ${user}`), resolved: null };
  },
  async run(_, { api, input }) {
    return { message: '', result: { user: input.user, ...(await api.call('voice.configure', input)) } };
  },
});

function phraseSteps(before: Phrases, after: Phrases): readonly string[] {
  const removed = before.filter(({ phrase }) => !after.some((each) => each.phrase === phrase));
  const added = after.filter(
    ({ phrase, meaning }) => !before.some((each) => each.phrase === phrase && each.meaning === meaning),
  );
  return [
    ...removed.map(({ phrase }) => `remove the phrase "${phrase}"`),
    ...added.map(({ phrase, meaning }) => `make "${phrase}" mean "${meaning}"`),
  ];
}

export const changes = [configureVoice];
