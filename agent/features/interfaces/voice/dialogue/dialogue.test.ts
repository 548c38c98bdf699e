import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { accepts, grammar, nextWords } from '../common/grammar.ts';
import { DEFAULT_SETTINGS } from '../common/settings.ts';
import { COMMAND_NAMES, COMMANDS, phrasesOf, WORDS } from './command-table.ts';
import { CONFIDENCE_LIMITS, INITIAL_STATE, step } from './machine.ts';
import { menuFor } from './menu.ts';
import { MESSAGES } from './messages.ts';
import { Phrasebook } from './phrasebook.ts';
import { captionOf, inEnglish, speakable } from './reply.ts';
import { summarizeStatus } from './summaries.ts';

const NODES = ['pi-attic', 'pi-kitchen', 'nas', 'shed', 'sled', 'rack07', 'rack-13', 'rack-30'];
const SENTENCES = {
  templates: [{ template: 'restart {service} [on {node}]', changes: true }],
  lists: { service: ['nginx', 'home-assistant'] },
};

function contextOf(settings = {}, rest = {}) {
  const all = { ...DEFAULT_SETTINGS, language: 'en', ...settings };
  return {
    settings: all,
    phrasebook: new Phrasebook(all, NODES, SENTENCES),
    isGuest: false,
    usesSwitch: false,
    ...rest,
  };
}

function run(events, context = contextOf()) {
  let state = INITIAL_STATE;
  const effects = events.flatMap((event) => {
    const next = step(state, typeof event === 'string' ? heard(event) : event, context);
    state = next.state;
    return next.effects;
  });
  const said = effects
    .filter(({ type }) => type === 'say')
    .map(({ reply }) => captionOf(reply, context.settings.language));
  return { state, said, done: effects.filter(({ type }) => type !== 'say') };
}

const heard = (text, confidence = 0.9) => ({ type: 'heard', text, confidence });
const change = {
  type: 'change',
  change: { readBack: ['Reboot nas.'], description: 'reboot nas', action: 'ACTION' },
  challenge: ['tango', 'oscar'],
};
const audit = (outcome) => ({ type: 'audit', change: 'reboot nas', outcome });

describe('transcripts', () => {
  const { phrasebook } = contextOf({ phrases: [{ phrase: 'Bedtime!', meaning: 'shut down attic' }] });

  test.each([
    ['attic temperature', [{ command: 'temperature', node: 'pi-attic' }]],
    ['Um, show me the, the disk space of Pi-Kitchen, please.', [{ command: 'disk', node: 'pi-kitchen' }]],
    ['Is the attic pie hot?', [{ command: 'sentence', text: 'Is the attic pi hot?' }]],
    ['Reboot the Naz.', [{ command: 'reboot', node: 'nas' }]],
    ['shut the door', []],
    ['nas', [{ command: 'health', node: 'nas' }]],
    ['reboot all nodes', [{ command: 'reboot', node: '*' }]],
    ['rack 7 reboot', [{ command: 'reboot', node: 'rack07' }]],
    ['bedtime', [{ command: 'shutdown', node: 'pi-attic' }]],
    ['restart nginx on attic', [{ command: 'sentence', text: 'restart nginx on pi-attic' }]],
    ["don't reboot nas", [{ command: 'sentence', text: "don't reboot nas" }]],
    ['Is memory on nas over 90%?', [{ command: 'sentence', text: 'Is memory on nas over 90%?' }]],
  ])('%s', (text, requests) => expect(phrasebook.requestsIn(text)).toEqual(requests));

  test.each([
    ['memory rack', ['rack07', 'rack-13', 'rack-30']],
    ['reboot sled', ['sled', 'shed']],
    ['reboot rack 30', ['rack-30', 'rack-13']],
  ])('"%s" is ambiguous', (text, nodes) => expect(phrasebook.requestsIn(text).map(({ node }) => node)).toEqual(nodes));

  test.each(['en', 'es'])('every phrase in %s means its own command', (language) => {
    const own = contextOf({ language }).phrasebook;
    for (const command of COMMAND_NAMES)
      for (const phrase of phrasesOf(command, language)) expect(own.requestsIn(phrase), phrase).toEqual([{ command }]);
  });

  test('any node names and phrases give a valid grammar', async () => {
    const property = fc.property(
      fc.array(fc.string({ maxLength: 12 })),
      fc.string(),
      fc.string(),
      (names, phrase, text) => {
        const book = new Phrasebook(
          { ...contextOf().settings, phrases: [{ phrase, meaning: 'status' }] },
          names,
          SENTENCES,
        );
        expect(grammar.safeParse(book.wakeGrammar(['more', 'repeat'])).error).toBeUndefined();
        expect(book.requestsIn(text).length).toBeLessThanOrEqual(3);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 40 });
  });

  test('the wake phrase is found in free text too', () => {
    expect(
      ['OK, RoboNet. Status.', 'okay robo net', 'okay then'].map((text) => phrasebook.afterWakePhrase(text)),
    ).toEqual(['Status.', '', undefined]);
  });
});

describe('a change', () => {
  test('proceeds after its challenge, also word by word and after a repeat', () => {
    const done = [audit('confirmed'), { type: 'apply', action: 'ACTION' }];
    expect(run([change, 'tango oscar'])).toMatchObject({ done, said: ['Reboot nas. To confirm, say: tango oscar.'] });
    expect(run([change, 'repeat', 'tango', 'Oscar.']).done).toEqual(done);
  });

  test.each([
    ['no', 'cancelled'],
    ['yes', 'challenge-failed'],
    ['zulu hotel', 'challenge-failed'],
    ['', 'challenge-failed'],
    [{ type: 'timeout' }, 'timed-out'],
  ])('is cancelled by %j', (event, outcome) => {
    expect(run([change, event, 'tango oscar']).done.filter(({ type }) => type !== 'resolve')).toEqual([audit(outcome)]);
  });

  test.each(['oscar tango', 'tango oscar zulu', 'tan tango oscar', heard('tango oscar', 0.5)])(
    'is asked for again after %j, but only twice',
    (stammer) => {
      expect(run([change, stammer])).toMatchObject({
        done: [],
        said: [expect.any(String), 'I heard only a part of that. To confirm, say: tango oscar.'],
      });
      expect(run([change, stammer, 'tango oscar']).done[0]).toEqual(audit('confirmed'));
      expect(run([change, stammer, stammer, stammer]).done).toEqual([audit('challenge-failed')]);
    },
  );

  test.each(['lenient', 'normal', 'strict'])(
    'needs more confidence than a question, and is not offered below it: %s',
    (strictness) => {
      const { doubtful, order } = CONFIDENCE_LIMITS[strictness];
      expect(order).toBeGreaterThan(doubtful);
      for (const text of ['reboot nas', 'shut down', 'approve', 'restart nginx', 'restart nginx on attic'])
        expect(run([heard(text, order - 0.01)], contextOf({ strictness })), text).toMatchObject({
          done: [],
          said: [MESSAGES.en.notUnderstood],
        });
      expect(run([heard('memory nas', doubtful)], contextOf({ strictness })).done).toHaveLength(1);
    },
  );

  test.each([['everything power off'], ['shut down all'], ['reboot', 'everything'], ['turn off the light']])(
    'of all nodes is not inferred from %j',
    (...texts) => {
      expect(run(texts).done.filter(({ request }) => request.node === '*')).toEqual([]);
      expect(accepts(contextOf().phrasebook.directGrammar(), 'everything power off')).toBe(false);
    },
  );

  test('is refused to a guest', () => {
    expect(run([change], contextOf({}, { isGuest: true }))).toMatchObject({
      done: [audit('guest-refused')],
      state: { pending: null },
    });
  });

  test('never happens below the confidence limit, whatever is heard', async () => {
    const texts = [
      ...COMMAND_NAMES.map((name) => phrasesOf(name, 'en')[0]),
      'yes',
      'one',
      'nas',
      'tango',
      'oscar',
      'tango oscar',
    ];
    const faint = fc.record({
      type: fc.constant('heard'),
      text: fc.constantFrom(...texts),
      confidence: fc.double({ min: 0, max: 0.51, noNaN: true }),
    });
    const property = fc.property(fc.array(fc.oneof(faint, fc.constant(change)), { maxLength: 8 }), (events) => {
      expect(run(events).done.filter(({ type }) => type !== 'audit')).toEqual([]);
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe('questions', () => {
  test('similar names get numbered choices, which stay open after unclear speech', () => {
    const { said, done } = run(['reboot shed', heard('two', 0.2), 'two']);
    expect(said[0]).toBe('Did you mean 1: reboot shed or 2: reboot sled? Say the number.');
    expect(done).toEqual([{ type: 'resolve', request: { command: 'reboot', node: 'sled' } }]);
  });

  test('strictness decides whether doubtful speech is asked about', () => {
    const saidAt = (strictness) => run([heard('memory nas', 0.5)], contextOf({ strictness })).said;
    expect(['lenient', 'normal', 'strict'].map(saidAt)).toEqual([
      [],
      ['Did you mean: memory nas? Say yes or no.'],
      [MESSAGES.en.notUnderstood],
    ]);
  });

  test('a verb alone asks for its node', () => {
    expect(run(['reboot', 'kitchen'])).toMatchObject({
      said: ['Which node should I reboot?'],
      done: [{ request: { command: 'reboot', node: 'pi-kitchen' } }],
    });
  });

  test('settings other than the rate are confirmed first', () => {
    expect(run(['speak spanish']).done).toEqual([]);
    expect(run(['speak spanish', 'yes', 'slower']).done.map(({ command }) => command)).toEqual(['language', 'slower']);
  });
});

describe('answers', () => {
  const node = (name, liveness = 'up') => ({ name, liveness, self: false, conditions: [] });

  test('forty nodes: the exceptions come first, and details on "more"', () => {
    const problems = [{ severity: 'warning', nodes: ['pi-attic'], text: 'pi-attic: it is at 83 °C' }];
    const nodes = [
      ...Array.from({ length: 38 }, (_, index) => node(`n${index}`)),
      node('pi-attic'),
      node('nas', 'down'),
    ];
    const { parts, pages } = summarizeStatus(
      { nodes, self: nodes[0], problems, unchecked: [{ node: 'nas' }] },
      MESSAGES.en,
    );
    expect(run([{ type: 'reply', reply: { kind: 'answer', parts }, pages }, 'more', 'more']).said).toEqual([
      '38 nodes are fine, 2 are not: pi-attic and nas. Say more for details.',
      'pi-attic: it is at 83 °C. nas does not answer.',
      'There is nothing more.',
    ]);
  });

  test('names, addresses and units are spelled out', () => {
    expect(
      speakable({ text: 'rack07: 45.5 °C, 3 GiB (80%) at 10.0.0.7 for 2 d. `[[x]]`', language: 'en' }, NODES).trim(),
    ).toBe('rack 07: 45.5 degrees, 3 gigabytes (80 percent) at 10 dot 0 dot 0 dot 7 for 2 days. x');
  });

  test('English text in a Spanish answer is announced', () => {
    expect(captionOf({ kind: 'answer', parts: ['Aviso.', inEnglish('nas is hot')] }, 'es')).toBe(
      'Una parte solo está disponible en inglés. Aviso. nas is hot.',
    );
  });
});

describe('the switch menu', () => {
  const leaves = (items) => items.flatMap((item) => ('open' in item ? leaves(item.open()) : item.event));

  test('reaches every command, node, personal phrase and sentence', () => {
    const context = contextOf({ phrases: [{ phrase: 'bedtime', meaning: 'status' }] });
    const events = leaves(menuFor({ ...INITIAL_STATE, pages: [['x']] }, context, NODES));
    const requests = events.flatMap(({ request }) => request ?? []);
    // Any press stops speech, and the switch has no microphone to mute.
    expect(COMMAND_NAMES.filter((name) => !requests.some(({ command }) => command === name))).toEqual(['stop', 'mute']);
    for (const name of COMMAND_NAMES.filter((each) => COMMANDS[each].sentence !== undefined))
      expect(requests.filter(({ command }) => command === name)).toHaveLength(NODES.length + 1);
    expect(events.map(({ text }) => text)).toEqual(
      expect.arrayContaining(['bedtime', 'restart nginx', 'restart home assistant on pi attic']),
    );
  });

  test('keeps its positions when there is more to hear, a phrase is added or a node joins', () => {
    const labels = (items) => items.map(({ label }) => label);
    const plain = labels(menuFor(INITIAL_STATE, contextOf(), NODES));
    const later = menuFor(
      { ...INITIAL_STATE, pages: [['x']] },
      contextOf({ phrases: [{ phrase: 'bedtime', meaning: 'status' }] }),
      [...NODES, 'aardvark'],
    );
    expect(labels(later).slice(0, plain.length)).toEqual(plain);
    expect(labels(later[plain.indexOf('change nodes')].open()[0].open()).slice(0, NODES.length)).toEqual(NODES);
  });

  test('offers each challenge word among others, after cancel', () => {
    for (const word of WORDS.en.challenge) {
      const labels = menuFor(run([{ ...change, challenge: [word] }]).state, contextOf(), NODES).map(
        ({ label }) => label,
      );
      expect([labels[0], labels.includes(word), labels.length > 4]).toEqual(['cancel', true, true]);
    }
  });

  test('builds sentences word by word', () => {
    const sentences = { templates: ['(show | list) [all] {thing}', 'stop'], lists: { thing: ['big jobs'] } };
    expect([[], ['show'], ['show', 'big jobs']].map((chosen) => nextWords(sentences, chosen))).toEqual([
      ['list', 'show', 'stop'],
      ['all', 'big jobs'],
      [''],
    ]);
  });
});
