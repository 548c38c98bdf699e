import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { graphId } from '#agent/features/work/workflows/public/plans/graph.ts';
import { scheduledGraph } from '#agent/features/work/workflows/public/plans/graph-schema.ts';
import { corpus, corpusLexicon, meaningOf } from '#test/kit/sentences.ts';
import { Lexicon } from './lexicon.ts';
import { readSentence } from './read-sentence.ts';
import { changesSomething } from './reading.ts';

const NO_PLAN = /^(refused|unclear|unknown)$/;
const graphs = corpus.filter(({ meaning }) => meaning.includes('|') && !meaning.includes(' do '));
const orders = corpus.filter(({ meaning }) => meaning.includes(' do '));

describe('the corpus (K-14)', () => {
  it('keeps its plans', () => {
    expect(corpus.map(({ sentence }) => ({ sentence, meaning: meaningOf(sentence) }))).toEqual(corpus);
  });

  it.each([
    ['which nodes are hot and low on disk?', '6ea61d83369e4e37'],
    ['run a security scan on all nodes with AI capability and report anomalies', '255ece7298212aa1'],
    ['reboot the 2 hottest nodes', '5b932790062be2eb'],
    ['restart nginx on attic if its memory is over 80 %', 'a681592f9a5a4577'],
    ['every hour show the temperature and tell me if any node is hot', 'daf187b53ade9098'],
    ['every night copy the shed camera clips to the attic and tell me if any failed', '2429eb5546451836'],
  ])('keeps the id that version 0.1 gave: %s', (sentence, id) => {
    const reading = readSentence(sentence, corpusLexicon);
    expect(reading.kind === 'graph' && graphId(reading.graph)).toBe(id);
  });
});

describe('no word is dropped (K-14, K-15)', () => {
  const withWord = (sentence: string, word: string): readonly string[] => {
    const words = sentence.trim().split(/\s+/);
    return [0, Math.floor(words.length / 2), words.length].map((place) => words.toSpliced(place, 0, word).join(' '));
  };
  const planned = (sentences: readonly string[]): readonly string[] =>
    sentences.filter((sentence) => !NO_PLAN.test(meaningOf(sentence)));

  it('an unknown word or a verb of change leaves no plan, wherever it stands', () => {
    for (const word of ['xyzzy', 'wipe'])
      expect(planned(graphs.flatMap(({ sentence }) => withWord(sentence, word)))).toEqual([]);
  });

  it('a prohibition, a doubt or a question is never an order', () => {
    const frames = [
      "don't #",
      'never #',
      'can I #?',
      'should we #',
      'why did you #',
      'maybe #',
      '#, or not',
      '#? no',
      'I did not say #',
    ];
    const sentences = orders.flatMap(({ sentence }) => frames.map((frame) => frame.replace('#', sentence)));
    expect(planned(sentences).filter((sentence) => meaningOf(sentence).includes(' do '))).toEqual([]);
  });

  it('a typo in an order gives the same plan or none', async () => {
    const typos = fc.tuple(
      fc.constantFrom(...orders.filter(({ meaning }) => !/restart-service|openssl/.test(meaning))),
      fc.nat(),
      fc.boolean(),
    );
    const property = fc.property(typos, ([{ sentence, meaning }, place, swaps]) => {
      const at = place % (sentence.length - 1);
      fc.pre(/^[a-z]{2}$/.test(sentence.slice(at, at + 2)));
      const typed = sentence.slice(0, at) + sentence[at + 1] + (swaps ? sentence[at] : '') + sentence.slice(at + 2);
      const reading = readSentence(typed, corpusLexicon);
      if (reading.kind !== 'graph' || !changesSomething(reading)) return;
      expect(meaningOf(typed), typed).toBe(meaning);
      for (const [, word] of reading.corrections ?? []) expect(['please', 'could', 'would'], typed).toContain(word);
    });
    await fc.assert(property, { seed: 1, numRuns: 500 });
  });

  it('any sequence of known words gives a plan, or at most three choices that each have one', async () => {
    const words = [...new Set(corpus.flatMap(({ sentence }) => sentence.split(' ')))];
    const property = fc.property(fc.array(fc.constantFrom(...words), { maxLength: 8 }), (said) => {
      const reading = readSentence(said.join(' '), corpusLexicon);
      if (reading.kind === 'graph') return;
      expect(reading.choices.length).toBeLessThanOrEqual(3);
      for (const choice of reading.choices) expect(meaningOf(choice)).not.toMatch(NO_PLAN);
    });
    await fc.assert(property, { seed: 1, numRuns: 1_000 });
  });
});

describe('a sentence', () => {
  it.each(['the camera on attic', 'the camera', 'gpio on all nodes', 'the camera of the hottest node'])(
    'that turns off %s turns off no machine',
    (part) => {
      for (const order of [`turn off ${part}`, `shut down ${part}`]) expect(meaningOf(order)).toMatch(NO_PLAN);
    },
  );

  it.each([
    ['reboot attic if its memory is at least 90 %', 'memory.used >= 90'],
    ['reboot attic if its free memory is under 10 %', 'memory.used > 90'],
    ['reboot nodes with memory free below 10 %', 'memory.used > 90'],
    ['reboot nodes with at least 10 % free memory', 'memory.used <= 90'],
    ['reboot nodes with less than 10 % disk free and memory over 80 %', 'memory.used > 80'],
    ['reboot the node with the least memory free', 'bottom 1 memory.free'],
    ['reboot the node with the least disk space left', 'bottom 1 disk.free'],
    ['reboot the hottest node with more than 90 % memory', 'memory.used > 90 | top 1 temperature'],
    ['nodes with no more than 50 % disk used', '| disk.used <= 50 |'],
    ['nodes with not more than 10 % disk free', '| disk.used >= 90 |'],
    ['reboot nodes that are not over 90 % full', '| all disk.used <= 90 |'],
    ['nodes with at most 64.1 % free memory', 'memory.used >= 35.9 |'],
    ['nodes above 40 degrees but not above 60 degrees', '> 40, temperature.temperature <= 60'],
    ['nodes below 40 degrees or above 60 degrees', '< 40 or temperature.temperature > 60'],
    ['nodes at 60 or more degrees', 'temperature >= 60'],
    ['reboot the most idle node', 'bottom 1 load.busy'],
    ['which node has the least free disk space', 'bottom 1 disk.free'],
    ['which node has the least disk usage', 'bottom 1 disk.used'],
    ['which nodes use the most memory', 'top 1 memory.used'],
    ['which 2 nodes have the most free memory', 'top 2 memory.free'],
    ['which 2 nodes are the hottest', 'top 2 temperature'],
    ['the 3 least busy nodes', 'bottom 3 load.busy'],
    ['top 3 idle nodes', 'bottom 3 load.busy'],
    ['top 3 hot nodes by free memory', 'top 3 memory.free'],
    ['of nodes with at least 4 cores the top 2 by load', 'top 2 load.busy'],
    ['show the temperature of the top 2 nodes by load', 'top 2 load.busy'],
    ['top 3 nodes by free memory', 'top 3 memory.free'],
  ])('compares in the direction that was said: %s', (sentence, part) => {
    expect(meaningOf(sentence)).toContain(part);
  });

  it.each([
    ['<=', 'no more than #, not more than #, at most #, up to #, max #, # or less, # at most, less than or equal to #'],
    ['>=', 'no less than #, not less than #, no fewer than #, at least #, # or more, # minimum, not under #'],
    ['<', 'less than #, not at least #'],
    ['>', 'more than #, not at most #'],
  ])('reads the bound %s exactly', (is, forms) => {
    for (const form of forms.split(', ')) {
      expect(meaningOf(`reboot nodes with ${form.replace('#', '50 % cpu')}`), form).toContain(`| load.busy ${is} 50 |`);
      expect(meaningOf(`nodes with ${form.replace('#', '1 KB of free memory')}`), form).toContain(`free ${is} 1024 |`);
    }
  });

  it.each([
    'reboot nodes not between 40 and 60 degrees',
    'reboot nodes with no more than 10 % memory',
    'shut down nodes with under 2 GB of memory',
    'reboot most nodes in the attic',
    'reboot one node in the attic',
    'reboot one of the hot nodes',
    'reboot at least 2 hot nodes',
    'reboot the hottest node if its memory is over 90 %',
    'reboot all free nodes',
    'reboot a node in the attic',
    'reboot nodes that are more than 90 % idle',
    'reboot attic if its memory is over 9,5 %',
    'reboot nodes with 10 GB free',
    'reboot attic and the hottest node',
    'reboot hot and busy nodes',
    'reboot the hot nodes, the busy nodes',
    'reboot attic, the hottest node',
    'reboot attic, cellar, hot nodes',
    'reboot the hottest node and the busy nodes',
    'reboot the hot node',
    'reboot the nodes with the most load',
    'reboot the node with the most memory',
    'reboot the node with the least disk space',
    'reboot the 0 hottest nodes',
    'reboot the 1.5 hottest nodes',
    'reboot the hottest camera nodes',
    'reboot over 50 % of the busy nodes',
    'reboot less than 3 hot camera nodes',
    'reboot nodes with less than 10 % disk space',
    'reboot attic if its memory is under 10 %',
    'shut down nodes with 2 GB of memory',
    'reboot nodes with load over 2',
    'reboot nodes with load over .5 %',
    'reboot attic at one',
    'reboot now a node in the attic',
    'reboot the attic nodes',
    'shut down the devices on attic',
    'shut down everything on the hottest node',
    'turn off the fullest disk',
    'turn off 2 cores on all nodes',
    'turn off every camera device',
    'turn on attic and cellar off',
    'switch off attic and on cellar',
    'power attic down and cellar on',
    'restart atic, cellar',
    'restart slow nodes in the attic',
    'restart half of all nodes',
    'restart 2 of the hot nodes',
    'restart something on attic',
    'reboot all nodes with',
    'reboot all nodes that are',
    'show the load of nodes with 10 GB of free disk',
    'which nodes have a disk over 10 GB',
  ])('that does not say exactly which nodes has no plan: %s (K-15)', (sentence) => {
    expect(meaningOf(sentence)).toMatch(NO_PLAN);
  });

  it.each([
    ['reboot nodes that are hot and busy', 'temperature.temperature >= 70, load.busy >= 75 | do reboot'],
    ['reboot nodes with at least 2 GB of memory', '{memory=2G}'],
    ['reboot nodes with load over 80 %', 'load.busy > 80'],
    ['reboot the node with the most memory usage', 'top 1 memory.used'],
    ['reboot the node with the most free disk space', 'top 1 disk.free'],
    ['reboot all hot nodes in the attic', '{room=attic} | temperature'],
    ['restart nginx on attic and on cellar', 'attic,cellar |  | - | do restart-service nginx'],
    ['every hour tell me if any of attic and cellar is hot', 'tell any'],
  ])('is understood once the doubt is answered: %s', (sentence, part) => {
    expect(meaningOf(sentence)).toContain(part);
  });

  it.each([
    'tell me if all nodes are hot',
    'tell me if every disk is full',
    'tell me if most nodes are hot',
    'tell me if 2 nodes are hot',
    'tell me if attic and cellar are hot',
    'show the load and tell me if they are all hot',
  ])('that is about several nodes at one time is not taken for "any": %s (K-26)', (said) => {
    expect(meaningOf(`every hour ${said}`)).toBe('unclear');
  });

  it('that would destroy something asks which nodes, unless it says so (TASK-07)', () => {
    const message = (sentence: string): unknown => ({ ...readSentence(sentence, corpusLexicon) }).message;
    for (const nodes of ['the old ones', 'all old nodes', 'the nodes', 'them', ''])
      expect(message(`please wipe ${nodes}`)).toMatch(/no sentence does that. Which nodes do you mean/);
    for (const nodes of ['attic', 'all nodes', 'the disk on the hottest node'])
      expect(message(`wipe ${nodes}`)).toMatch(/changes something, and no sentence does that$/);
  });

  it.each(['reboot !attic', 'reboot $(attic)', 'reboot attic > shed', 'reboot `attic`', 'reboot attic | shed'])(
    'ignores no sign: %s',
    (sentence) => {
      expect(meaningOf(sentence)).toBe('unclear');
    },
  );

  it('has the same plan with the same number wherever it is typed', () => {
    const shuffled = new Lexicon({
      names: ['shed', 'pi-4', 'attic', 'kitchen', 'cellar'],
      skills: ['room=cellar', 'room=attic', 'gpio', 'data-processing', 'code-execution', 'camera', 'ai-inference'],
    });
    const numbers = graphs.map(({ sentence }) =>
      [corpusLexicon, shuffled]
        .map((lexicon) => readSentence(sentence, lexicon))
        .map((reading) => (reading.kind === 'graph' ? graphId(reading.graph) : '')),
    );
    for (const [here, there] of numbers) expect(here).toBe(there);
    expect(new Set(numbers.map(([here]) => here)).size).toBeGreaterThan(80);
  });

  it('means the same whatever members call themselves, and say that they can do', () => {
    const sentences = [
      'run a security scan on all nodes',
      'which nodes are hot and low on disk?',
      'the 3 busiest nodes',
    ];
    const words = sentences.flatMap((sentence) => sentence.replace('?', '').split(' '));
    const taken = new Lexicon({
      names: words,
      skills: [...words, 'all-nodes', 'security-scan', 'busiest-nodes', 'room=nodes'],
    });
    const fair = new Lexicon({ names: ['attic'], skills: ['gpio'] });
    for (const sentence of sentences) expect(readSentence(sentence, taken)).toEqual(readSentence(sentence, fair));
  });

  it.each([
    ['at eight', '08:00'],
    ["at 8 o'clock", '08:00'],
    ['at 8 in the evening', '20:00'],
    ["at three o'clock in the morning", '03:00'],
    ['at 12 am', '00:00'],
    ['at 12:15 p.m.', '12:15'],
    ['at 0:05', '00:05'],
  ])('knows the time of day: %s', (said, at) => {
    for (const sentence of [`every day ${said} show the load`, `show the load ${said} every day`])
      expect(meaningOf(sentence)).toBe(`all | load | - | table | every day at ${at}`);
  });

  it.each(['at half past three', 'at ten past', 'at 13 pm', 'at attic', 'at 8 or 9'])(
    'takes no other time for one: %s',
    (said) => {
      expect(['unclear', 'unknown']).toContain(meaningOf(`every day ${said} show the load`));
    },
  );

  it('with a schedule is a plan that every node can keep (K-26)', () => {
    const plans = corpus
      .filter(({ meaning }) => meaning.includes(' | every '))
      .map(({ sentence }) => readSentence(sentence, corpusLexicon));
    expect(plans.length).toBeGreaterThan(60);
    for (const reading of plans) {
      const graph = reading.kind === 'graph' ? reading.graph : [];
      // The agent must come to the same number as the person who has confirmed it.
      expect(graphId(scheduledGraph.parse(graph))).toBe(graphId(graph));
    }
  });

  it.each([
    ['rebot attic', ['reboot attic']],
    ['reboot atic', ['reboot attic']],
    ['restart ngnix on attic', ['restart nginx on attic', 'restart service ngnix on attic']],
    ['reboot attic or cellar', ['reboot attic', 'reboot cellar']],
    ['reboot attic at 3', ['reboot attic at 3 am', 'reboot attic at 3 pm']],
    ['load of pi-5', ['load of pi-4']],
    ['disk temperature', ['disk and temperature']],
    [
      'nodes with less than 10 % disk space',
      ['nodes with less than 10 % free disk', 'nodes with less than 10 % disk usage'],
    ],
    [
      'warn me if attic is hot',
      [
        'every 5 minutes warn me if attic is hot',
        'every hour warn me if attic is hot',
        'every day warn me if attic is hot',
      ],
    ],
  ])('that is ambiguous gets choices: %s', (sentence, choices) => {
    expect(readSentence(sentence, corpusLexicon)).toMatchObject({ choices });
  });

  it.each([
    ['every 5 show the load', 'every 5 what?'],
    ['every week show the load', 'on which day?'],
    ['every 10 seconds show the load', 'The shortest is every minute'],
    ['every day at 24:30 show the load', 'at what time?'],
    ['show the load every hour every night', 'how often?'],
    ['reboot attic at 3 am and shed', 'at the beginning or at the end'],
    ['top 3 nodes by disk space', 'used, or that is free?'],
    ['which nodes have a load over 2', 'in which unit?'],
    ['which node has the most errors', 'ranked by temperature, disk, memory, load'],
    ['the 0 hottest nodes', '0 is not a valid number of nodes'],
    ['run the script a.sh', 'which nodes?'],
    ['fetch motd from attic', 'which file'],
    ['every night run the script a.sh on attic', 'it cannot be scheduled'],
    ['every night', 'what is to happen then?'],
    ['every night tell me if the load', 'tell you if what?'],
    [
      'every night copy the shed wedding photos to the attic',
      'no node has named a folder "wedding photos". On both nodes, write where it is',
    ],
  ])('that leaves something open is asked back for: %s', (sentence, question) => {
    expect(readSentence(sentence, corpusLexicon)).toMatchObject({
      kind: 'unclear',
      message: expect.stringContaining(question),
    });
  });

  it('of ten thousand words, or of signs that a shell would obey, is answered at once', () => {
    expect(meaningOf('hot '.repeat(10_000))).toBe('unclear');
    for (const text of ['', ' ', '"\'`', '$(rm -rf /)', '🤖', 'constructor', '__proto__ hot', '\u0000'])
      expect(['unclear', 'unknown']).toContain(meaningOf(text));
  });
});
