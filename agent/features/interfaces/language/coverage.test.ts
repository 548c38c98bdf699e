import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { commandsOf } from './nearest.ts';
import { loadVocabularies } from './planner.ts';

/** Commands without a frame, by reason. `NAME *` is a group with all its subcommands. */
const EXEMPT = {
  'the queries and actions of `robonet verbs` cover it':
    'status, nodes, node, ask, run, reboot, shutdown, restart-service, update-packages, file get, file put',
  'it is an interface itself':
    'do, verbs, ui *, voice listen, voice ask, voice switch, voice setup, voice settings, voice phrase *',
  'it works on a file that the caller writes or builds': `apply, alerts apply, workflow check, workflow apply, workflow schema, plugin new, plugin dev, plugin sign, plugin upgrade,
    plugin script, seed *, forge batch, forge fetch-model, app rename, app config, app export, app cp, image push, volume import, volume get, volume files`,
  'it takes a command line or a definition':
    'service run, app exec, app run, map, worker *, semaphore run, barrier wait, task grant, task revoke, task grants, forge add, forge serve, name add, app address',
  'it decides where apps come from': 'app catalog remove',
  'it writes a file': 'doctor bundle',
  'it names an operator, who may have been revoked': 'kv undo',
  'it runs until it is interrupted': 'kv watch',
  'it takes an id that nobody says':
    'task, trace, operations follow, operations resume, operations cancel, schedule show, schedule run, schedule dismiss, schedule remove, requests cancel, invite revoke, invite failed',
  'it shows, takes or signs with a credential': `https *, secret set, store key, backup key, store s3-key *, forge api, approve, deny, operator key, operator add, operator revoke, context *,
    identity *, federation *, plugin trust, plugin revoke`,
  'it cannot be undone, so its own command shows what is lost':
    'node close, leave, secret revoke, store prune, store purged, forge remove, volume retention',
  'it changes who may decide':
    'policy quorum, policy admission, policy rights, node verify, node prepare, node allow, node remote, alerts adopt, workflow adopt',
  'it is a repair or a drill, with checks of its own': `voters repair, voters follow, sentinel undo, state dismiss, service dismiss, volume dismiss, workflow restore, alerts restore,
    node restore, volume recover, store rebuild, drill *`,
  'it sets up the machine that it runs on': 'init, join, agent *, colonize *, store disk',
};

const { frames } = await loadVocabularies(features);
const commands = commandsOf(features);

test('every command has a frame or a stated exemption', () => {
  const exempt = Object.values(EXEMPT).flatMap((list) => list.split(/,\s+/));
  const isExempt = (command) =>
    exempt.some((name) => name === command || (name.endsWith(' *') && `${command} `.startsWith(name.slice(0, -1))));
  expect(
    commands.filter((command) => !isExempt(command) && !frames.some(({ frame }) => frame.commands.includes(command))),
  ).toEqual([]);
});

test('a frame names real commands, and has verbs exactly if its method changes something', async () => {
  const methods = Object.assign({}, ...(await Promise.all(features.map(contractOf))).map(({ api }) => api));
  expect(frames.flatMap(({ frame }) => frame.commands.filter((command) => !commands.includes(command)))).toEqual([]);
  const calls = frames.filter(({ frame }) => frame.command === undefined);
  expect(
    calls
      .filter(({ frame, verbs }) => (methods[frame.method].risk === 'read') === verbs.size > 0)
      .map(({ frame }) => frame.method),
  ).toEqual([]);
});

test('no frame skips a negation, and no question a comparative', () => {
  const negation = /^(not|no|never|none|nothing|nobody|neither|nor|without|except)$/;
  const comparative =
    /^(more|most|less|least|better|best|worse|worst|top|(few|high|low|bigg|larg|small|long|short|fast|slow)er|\w{3,}est)$/;
  // Answers begin with the latest record, and "request" is no superlative.
  const allowed = /^(latest|newest|request)$/;
  const skipped = frames.flatMap(({ frame, verbs }) =>
    phrases(frame.also ?? '')
      .filter((word) => negation.test(word) || (verbs.size === 0 && comparative.test(word) && !allowed.test(word)))
      .map((word) => `${frame.examples[0]}: ${word}`),
  );
  expect(skipped).toEqual([]);
});
