/** The grammar against the corpus, which was written before it. */
import { describe, expect, it } from 'vitest';
import { corpus, corpusLexicon, meaningOf, scoreOf } from '#test/kit/sentences.ts';
import { graphId } from '#agent/features/plans/graph.ts';
import { scheduledGraph } from '#agent/features/plans/graph-schema.ts';
import { Lexicon } from './lexicon.ts';
import { readSentence } from './read-sentence.ts';

describe('sentences mean what they say (K-14)', () => {
  it('where the grammar was made with them', () => {
    const wrong = corpus.filter(({ isHeld, sentence, meaning }) => !isHeld && meaningOf(sentence) !== meaning);
    expect(wrong.map(({ sentence }) => sentence)).toEqual([]);
  });

  it('and where they were held apart: nineteen of twenty, and none that was to change something is carried out', () => {
    const score = scoreOf(corpus.filter(({ isHeld }) => isHeld));
    expect(score.sentences).toBeGreaterThan(150);
    expect(score.right / score.sentences).toBeGreaterThanOrEqual(0.95);
    expect(score.wrongAction).toBe(0);
  });
});

describe('a sentence', () => {
  const graphs = corpus.filter(({ meaning }) => meaning.includes('|') && !meaning.includes(' do '));

  it('that holds a word of change anywhere is refused as a whole, unless all of it is an order (K-15)', () => {
    for (const { sentence } of graphs) {
      const words = sentence.trim().split(/\s+/);
      for (const place of [0, Math.floor(words.length / 2), words.length]) {
        const said = (word: string): string => meaningOf(words.toSpliced(place, 0, word).join(' '));
        for (const word of ['wipe', 'delete', 'remove', 'set']) expect(said(word)).toBe('refused');
        // In front, or behind "could you", these may be an order; they are never overheard.
        for (const word of ['reboot', 'shutdown', 'restart', 'install'])
          expect(said(word)).toMatch(/^(refused|unclear|unknown)$| do (reboot|shutdown)( \| every [^|]+)?$/);
      }
    }
  });

  it.each(['the camera on attic', 'the camera', 'gpio on all nodes', 'the camera of the hottest node'])('that turns off %s turns off no machine', (part) => {
    for (const order of [`turn off ${part}`, `shut down ${part}`]) expect(meaningOf(order)).toBe('unclear');
  });

  it.each([
    ['reboot attic if its memory is at least 90 %', 'memory.used >= 90'],
    ['reboot attic if its free memory is under 10 %', 'memory.used > 90'],
    ['reboot nodes with memory free below 10 %', 'memory.used > 90'],
    ['reboot nodes with at least 10 % free memory', 'memory.used <= 90'],
    ['reboot nodes with less than 10 % disk free and memory over 80 %', 'memory.used > 80'],
    ['reboot the node with the least memory free', 'bottom 1 memory.free'],
    ['reboot the node with the least disk space left', 'bottom 1 disk.free'],
    ['reboot the hottest node with more than 90 % memory', 'memory.used > 90 | top 1 temperature'],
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
    'reboot nodes with less than 4 cores',
    'shut down nodes with under 2 GB of memory',
    'reboot nodes with more than 4 cores',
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
    'reboot the hot nodes and attic',
    'reboot the hot nodes and the busy nodes',
    'reboot hot and busy nodes',
    'reboot the hot nodes, the busy nodes',
    'reboot nodes with a camera and nodes with gpio',
    'reboot attic, the hottest node',
    'reboot attic, cellar, hot nodes',
    'reboot the hottest node and the busy nodes',
    'reboot the hot node',
    'reboot nodes in the attic and in the cellar',
    'reboot the nodes with the most load',
    'reboot the node with the most memory',
    'reboot the node with the most uptime',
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
    'restart only attic',
    'restart both attic and cellar',
    'restart atic, cellar',
    'restart slow nodes in the attic',
    'restart half of all nodes',
    'restart 2 of the hot nodes',
    'restart something on attic',
    'reboot all nodes with',
    'reboot all nodes that are',
    'show the load of nodes with 10 GB of free disk',
    'which nodes have a disk over 10 GB',
  ])('for whose nodes there is no plan is asked back for, and means no others: %s (K-15)', (sentence) => {
    expect(meaningOf(sentence)).toBe('unclear');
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
    expect(readSentence(`every hour ${said}`, corpusLexicon)).toEqual({ kind: 'unclear', question: expect.stringContaining('as soon as one is?') });
  });

  it('that would destroy something asks which nodes, unless it says so (TASK-07)', () => {
    const refused = { kind: 'refused', word: 'wipe', risk: 'irreversible' };
    for (const nodes of ['the old ones', 'all old nodes', 'the nodes', 'them', ''])
      expect(readSentence(`please wipe ${nodes}`, corpusLexicon)).toEqual({ ...refused, question: 'Which nodes do you mean?' });
    for (const nodes of ['attic', 'all nodes', 'the disk on the hottest node']) expect(readSentence(`wipe ${nodes}`, corpusLexicon)).toEqual(refused);
  });

  it.each(['reboot nodes with < 4 cores', 'reboot !attic', 'reboot $(attic)', 'reboot attic > shed', 'reboot `attic`'])(
    'has no sign overheard: %s',
    (sentence) => {
      expect(readSentence(sentence, corpusLexicon)).toEqual({ kind: 'unclear', question: expect.stringContaining('Say it in words') });
    },
  );

  it('that holds a word without a meaning is not guessed at, and a slip brings a suggestion (K-14)', () => {
    for (const { sentence } of graphs) expect(meaningOf(`${sentence} xyzzy`)).toBe('unknown');
    expect(readSentence('show the temprature of attic', corpusLexicon)).toEqual({ kind: 'unknown', word: 'temprature', suggestion: 'temperature' });
  });

  it('has the same plan with the same number wherever it is typed', () => {
    const shuffled = new Lexicon({
      names: ['shed', 'pi-4', 'attic', 'kitchen', 'cellar'],
      skills: ['room=cellar', 'room=attic', 'gpio', 'data-processing', 'code-execution', 'camera', 'ai-inference'],
    });
    const numbers = graphs.map(({ sentence }) =>
      [corpusLexicon, shuffled].map((lexicon) => readSentence(sentence, lexicon)).map((reading) => (reading.kind === 'graph' ? graphId(reading.graph) : '')),
    );
    for (const [here, there] of numbers) expect(here).toBe(there);
    expect(new Set(numbers.map(([here]) => here)).size).toBeGreaterThan(80);
  });

  it('means the same whatever members call themselves, and say that they can do', () => {
    const sentences = ['run a security scan on all nodes', 'which nodes are hot and low on disk?', 'the 3 busiest nodes'];
    const words = sentences.flatMap((sentence) => sentence.replace('?', '').split(' '));
    const taken = new Lexicon({ names: words, skills: [...words, 'all-nodes', 'security-scan', 'busiest-nodes', 'room=nodes'] });
    const fair = new Lexicon({ names: ['attic'], skills: ['gpio'] });
    for (const sentence of sentences) expect(readSentence(sentence, taken)).toEqual(readSentence(sentence, fair));
  });

  it.each([
    ['every night show the load and tell me if reboot attic', 'refused'],
    ['every hour tell me if reboot attic', 'refused'],
    ['every hour if attic is hot reboot it', 'unclear'],
    ['every night do not reboot attic', 'refused'],
    ['reboot every hour attic', 'unclear'],
    ['reboot attic every night and every hour', 'unclear'],
    ['every night reboot attic and cellar every monday', 'unclear'],
  ])('with a schedule orders no more than without: %s', (sentence, meaning) => {
    expect(meaningOf(sentence)).toBe(meaning);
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

  it.each(['at half past three', 'at ten past', 'at 13 pm', 'at attic', 'at 8 or 9'])('takes no other time for one: %s', (said) => {
    expect(['unclear', 'unknown']).toContain(meaningOf(`every day ${said} show the load`));
  });

  it('means the same with a schedule around it: what is refused, open or unknown stays so (K-26)', () => {
    const plain = corpus.filter(({ sentence }) => !/\b(every|each|daily|hourly|nightly|mondays|if|at 3)\b/i.test(sentence));
    expect(plain.length).toBeGreaterThan(400);
    for (const { sentence } of plain) {
      const alone = meaningOf(sentence);
      const isPlan = alone.includes('|');
      for (const said of [`every night ${sentence}`, `${sentence} every night`])
        expect(meaningOf(said), said).toBe(isPlan ? `${alone} | every day at 03:00` : alone);
      expect(meaningOf(`every night ${sentence} and tell me if any failed`)).toBe(isPlan ? `${alone} | every day at 03:00 | tell failed` : alone);
    }
  });

  it('with a schedule is a plan that every node can keep (K-26)', () => {
    const plans = corpus.filter(({ meaning }) => meaning.includes(' | every ')).map(({ sentence }) => readSentence(sentence, corpusLexicon));
    expect(plans.length).toBeGreaterThan(60);
    for (const reading of plans) {
      const graph = reading.kind === 'graph' ? reading.graph : [];
      // The agent must come to the same number as the person who has confirmed it.
      expect(graphId(scheduledGraph.parse(graph))).toBe(graphId(graph));
    }
  });

  it.each([
    ['every 5 show the load', 'every 5 what?'],
    ['show the load every 5', 'every 5 what?'],
    ['every week show the load', 'on which day?'],
    ['every 10 seconds show the load', 'The shortest is every minute'],
    ['every night at 8 show the load', '08:00 is not in the night'],
    ['every morning show the load', 'at what time?'],
    ['every day at 24:30 show the load', 'at what time?'],
    ['show every hour the load', 'at the beginning or at the end'],
    ['show the load every hour every night', 'how often?'],
    ['which node has the least disk space', 'used, or that is free? Say "disk usage" or "free disk space"'],
    ['which node has the most memory', 'used, or that is free?'],
    ['which nodes have less than 10 % disk space', 'used, or that is free?'],
    ['top 3 nodes by disk space', 'used, or that is free?'],
    ['which nodes have a load over 2', 'how many percent'],
    ['which nodes are 90 % full', 'more than that, or less?'],
    ['which node has the most uptime', 'is not compared'],
    ['which node has the most errors', 'ranked by temperature, disk, memory, load'],
    ['the 0 hottest nodes', '0 is no number of nodes'],
    ['run the script a.sh', 'which nodes?'],
    ['fetch /etc/* from attic', 'which file'],
    ['every night run the script a.sh on attic', 'a schedule has none'],
    ['every night', 'what is to happen then?'],
    ['every night tell me if the load', 'tell you if what?'],
    [
      'every night copy the shed wedding photos to the attic',
      'no node has named a folder "wedding photos". On both nodes, write where it is into /etc/robonet/config.yaml',
    ],
  ])('that leaves something open is asked back for: %s', (sentence, question) => {
    expect(readSentence(sentence, corpusLexicon)).toEqual({ kind: 'unclear', question: expect.stringContaining(question) });
  });

  it('of ten thousand words, or of signs that a shell would obey, is answered at once', () => {
    expect(meaningOf('hot '.repeat(10_000))).toBe('unclear');
    for (const text of ['', ' ', '"\'`', '$(rm -rf /)', '🤖', 'constructor', '__proto__ hot', '\u0000'])
      expect(['unclear', 'unknown']).toContain(meaningOf(text));
  });
});
