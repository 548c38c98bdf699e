import { describe, expect, it } from 'vitest';
import { features } from '#agent/features.ts';
import { loadCatalog } from '#agent/features/cluster/config/public/catalog.ts';
import { BUILT_IN } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { Question } from '#agent/features/work/queries/public/question.ts';
import { namesApi, NOW, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { corpusLexicon, meaningOf } from '#test/kit/sentences.ts';
import { Lexicon } from './lexicon.ts';
import { loadNames } from './live-names.ts';
import { loadVocabularies } from './planner.ts';
import { readExactly } from './read-sentence.ts';
import { changesSomething } from './reading.ts';
import { speechGrammar } from './speech-grammar.ts';
import { parseTemplate, type Template } from './template.ts';
import { nameTypesOf } from './vocabularies.ts';

describe('an installed query (K-32)', () => {
  const fan: Question = {
    name: 'fan-speed',
    summary: 'how fast its fan turns',
    needs: 'a fan',
    columns: [{ name: 'rpm', unit: 'count', text: 'a minute' }],
    isPrivate: false,
    tookMsMax: 700,
  };
  const noise: Question = {
    ...fan,
    name: 'noise',
    columns: [{ name: 'decibels', unit: 'count', text: 'dB' }],
    speech: {
      measure: 'decibels',
      most: ['loudest'],
      above: ['louder'],
      adjectives: [{ says: ['loud'], column: 'decibels', is: '>=', value: 60 }],
    },
  };
  const lexicon = new Lexicon(
    { names: ['attic'], skills: [] },
    { ...BUILT_IN, questions: [...BUILT_IN.questions, fan, noise] },
  );

  it.each([
    ['show the fan speed of attic', 'attic | fan-speed | - | table'],
    ['nodes with a fan speed above 3000', 'all | fan-speed | fan-speed.rpm > 3000 | table'],
    ['top 2 nodes by rpm', 'all | fan-speed | - | top 2 fan-speed.rpm'],
    [
      'which nodes are loud and hot?',
      'all | noise,temperature | noise.decibels >= 60, temperature.temperature >= 70 | table',
    ],
    ['reboot attic if it is louder than 80 decibels', 'attic | noise | noise.decibels > 80 | do reboot'],
    ['reboot the 2 loudest nodes', 'all | noise | - | top 2 noise.decibels do reboot'],
  ])('is speakable by its declaration alone: %s', (sentence, meaning) => {
    expect([meaningOf(sentence), meaningOf(sentence, lexicon)]).toEqual(['unknown', meaning]);
  });
});

describe('every built-in verb is speakable (K-32)', () => {
  it.each(BUILT_IN.questions)('$name', ({ name }) => {
    expect(meaningOf(`show the ${name} of attic`)).toBe(`attic | ${name} | - | table`);
  });

  it('and every order', () => {
    const sentences = [
      'reboot attic',
      'shut down attic',
      'restart nginx on attic',
      'update the packages on attic',
      'copy the camera clips from shed to attic',
      'run the script a.sh on attic',
      'run the skill clean on attic',
      'fetch /etc/motd from attic',
      'push motd to /etc/motd on attic',
    ];
    expect(sentences.map((sentence) => / do (\S+)/.exec(meaningOf(sentence))?.[1])).toEqual(
      BUILT_IN.orders.map(({ name }) => name),
    );
  });

  it.each(['./Check.sh', '../check.sh', '.check', '/srv/check'])('with the very file that was said: %s', (path) => {
    expect(meaningOf(`run the script '${path}' on attic.`)).toBe(
      `attic {code-execution} |  | - | do run-script ${path}`,
    );
  });
});

describe('node names', () => {
  const lexicon = new Lexicon({
    names: ['server', 'router', 'pi-attic', 'pi4', 'node-1', 'node-2', 'Media.Box'],
    skills: [],
  });

  it.each([
    ['reboot the server', 'server'],
    ['reboot the router', 'router'],
    ['reboot pi attic', 'pi-attic'],
    ['reboot the attic pi', 'pi-attic'],
    ['reboot pi four', 'pi4'],
    ['reboot node one and node two', 'node-1,node-2'],
    ['reboot media box', 'Media.Box'],
    ['reboot the pis', 'pi-attic,pi4'],
  ])('are understood as they are spoken: %s', (sentence, nodes) => {
    expect(meaningOf(sentence, lexicon)).toBe(`${nodes} |  | - | do reboot`);
  });

  it('need not have a capability for it to be a known word', () => {
    expect(meaningOf('Run a security scan on all nodes with AI capability and report anomalies', lexicon)).toBe(
      '{ai-inference} | security | - | odd',
    );
  });
});

it('every setting is a word', async () => {
  const keys = (await loadCatalog(features)).map(({ name }) => name);
  const asked = await Promise.all(
    keys.map(async (key) => (await readOnNamedMesh(`what is the setting ${key}`)).graph?.[0].input.key),
  );
  expect(asked).toEqual(keys);
});

it("every sentence of the speech grammar has a plan, including those of the features' vocabularies", async () => {
  const { frames } = await loadVocabularies(features);
  const names = await loadNames(nameTypesOf(frames), namesApi, corpusLexicon);
  const declared = { frames, names, intents: [], now: NOW };
  const { templates, lists, menu = [] } = speechGrammar(corpusLexicon, declared);
  expect(menu.length).toBeGreaterThan(50);
  const expand = ([part, ...rest]: Template): readonly string[] => {
    if (part === undefined) return [''];
    const heads =
      'word' in part
        ? [part.word]
        : 'choices' in part
          ? part.choices.flatMap(expand)
          : lists[part.slot]!.slice(0, /^(topic|state|superlative)$/.test(part.slot) ? undefined : 1);
    return heads.flatMap((head) => expand(rest).map((tail) => `${head} ${tail}`.trim()));
  };
  const wrong = templates.flatMap(({ template, changes }) =>
    expand(parseTemplate(template)).filter((sentence) => {
      const reading = readExactly(sentence, corpusLexicon, declared);
      return reading.kind !== 'graph' || changesSomething(reading) !== changes || reading.corrections !== undefined;
    }),
  );
  expect(wrong).toEqual([]);
});
