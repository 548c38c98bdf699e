/** Checkers of whole nodes see a product that is broken in one place (../broken-source.ts). ../story/play.long.test.ts plays the stories on the whole one. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadBroken, type SourceChange } from '../broken-source.ts';
import { lateQuarantine } from '../scenarios/late-quarantine.ts';
import type { play } from '../story/play.ts';

interface Simulator {
  readonly play: typeof play;
  readonly lateQuarantine: typeof lateQuarantine;
}

async function broken(change: SourceChange): Promise<Simulator> {
  const entry = `export { play } from '../story/play.ts'; export { lateQuarantine } from '../scenarios/late-quarantine.ts';`;
  return (await loadBroken(entry, import.meta.dirname, [change])) as Simulator;
}

test.each([
  {
    name: 'C-52: a card that was put back helps to elect a short log',
    story: 'restored-leader.txt',
    change: {
      file: 'mesh/consensus/node/receive.ts',
      from: 'if (electsTooShort(replica, message, now)) return;',
      to: '',
    },
  },
  {
    name: 'C-9: a leader commits what it alone has',
    story: 'cut-off-with-a-decision.txt',
    change: { file: 'mesh/consensus/raft/lead.ts', from: '      quorumOf(config),', to: '1,' },
  },
])('committed-is-kept sees it: $name', async ({ story, change }) => {
  const text = readFileSync(new URL(`../stories/${story}`, import.meta.url), 'utf8');
  expect((await broken(change)).play({ file: story, text }).failure?.text).toContain('committed-is-kept');
});

test('C-62: who got into quarantine while its vote waited for approval gets none; caps-hold sees it where it does', async () => {
  const whole = lateQuarantine();
  expect(whole.violations).toEqual([]);
  expect(whole.codes).toEqual(expect.arrayContaining(['MEMBER_SUSPENDED', 'COMMAND_STOPPED']));
  const mutant = await broken({ file: 'mesh/ledger/ledger.ts', from: 'if (held !== undefined)', to: 'if (false)' });
  expect(mutant.lateQuarantine().violations[0]?.text).toContain('has the voter cyd in quarantine');
});
