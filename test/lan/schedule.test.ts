/**
 * WFL-09: "every night copy the shed camera clips to the attic and tell me if any failed" is shown as a draft with schedule, targets and risk, confirmed once, runs also after a power cut, and
 * a failed copy produces the promised message. Nights are short here: the clocks of these machines run fast.
 */
import { expect, test } from 'vitest';
import type { Draft } from '#agent/features/work/workflows/public/schedule-draft.ts';
import type { ScheduleView } from '#agent/features/work/workflows/schedule.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { eventsOf, type Problem, robonet, robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NAMES = ['attic', 'shed'] as const;
/** Two minutes in four seconds: more than ten copies in an hour would take a person. */
const RATE = 30;
const CLIPS = '/srv/clips';
const nightly = 'every night copy the shed camera clips to the attic and tell me if any failed';
const often = nightly.replace('night', '2 minutes');

const lan = useLan(
  () =>
    NAMES.map((name) => ({
      name,
      kind: name === 'attic' ? 'booted' : 'light',
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    const attic = lan.host('attic');
    const shed = lan.host('shed');
    for (const host of [attic, shed]) {
      await host.writeFile(
        '/etc/robonet/config.yaml',
        `folders: { camera-clips: ${CLIPS} }\nclock_rate: ${String(RATE)}\nhardware_binding: none\n`,
      );
      await host.check(['mkdir', '-p', CLIPS]);
    }
    // As a service, the agent has given up the rights that it takes to put a file anywhere.
    await attic.check(['robonet', 'agent', 'install']);
    await found(attic, { trustProfile: 'lab', admission: 'token' });
    await adopt(attic, [shed]);
    await waitForMembers(attic, NAMES, lan.evidence);
    await robonetOk(attic, ['voters', 'add', 'shed']);
  },
);

const problems = async (): Promise<readonly Problem[]> =>
  (await statusOf(lan.host('attic'))).problems.filter(({ code }) => code === 'SCHEDULE_TELLS');
/** A fast clock starts from the real time again after a power cut, and must first catch up. */
const within = { withinMs: 90_000, evidence: () => lan.evidence() };

// Not shown: speech, and a night. The sentence is typed, and the confirmed schedule runs every two minutes.
test('WFL-09 a sentence becomes a draft, a schedule, copies, and a message when a copy fails', async () => {
  const attic = lan.host('attic');
  const shed = lan.host('shed');
  const { draft, steps } = await robonetOk<{
    readonly draft: Draft;
    readonly steps: readonly { readonly kind: string }[];
  }>(attic, ['do', '--plan', nightly]);
  expect([draft.targets, draft.risk, new Date(draft.nextAt).getMinutes(), steps.map(({ kind }) => kind)]).toEqual([
    ['attic'],
    'none',
    0,
    ['schedule', 'query', 'act', 'tell'],
  ]);

  const { id } = await robonetOk<{ readonly id: string }>(attic, ['do', '--plan', often]);
  expect((await robonet(attic, ['do', often])).result.code).toBe(77);
  expect((await robonetOk<{ readonly schedules: readonly unknown[] }>(attic, ['schedule'])).schedules).toEqual([]);
  await shed.writeFile(`${CLIPS}/one.mp4`, 'one');
  await robonetOk(attic, ['do', often, '--confirm', id]);
  await waitFor('the first clip is there', within, () => attic.has(`${CLIPS}/one.mp4`));

  await attic.powerCut();
  await shed.writeFile(`${CLIPS}/two.mp4`, 'two');
  await attic.powerOn();
  await waitFor('after the power cut the next one is there', within, () => attic.has(`${CLIPS}/two.mp4`));
  expect(await attic.readFile(`${CLIPS}/two.mp4`)).toBe('two');

  const failedAt = performance.now();
  await shed.writeFile(`${CLIPS}/three.mp4`, 'three');
  await shed.check(['chmod', '600', `${CLIPS}/three.mp4`]);
  const [told] = await waitFor('the failed copy is told', within, async () => {
    const found = await problems();
    return found.length > 0 && found;
  }).then(({ value }) => value);
  record({
    useCase: 'WFL-09',
    what: 'from a clip that cannot be copied to the message, two minutes being 4 s',
    measuredMs: Math.round(performance.now() - failedAt),
    promisedMs: 10_000,
  });
  expect(told?.text).toContain('three.mp4');
  expect((await eventsOf(attic)).map(({ code }) => code)).toContain('SCHEDULE_TELLS');

  await shed.check(['chmod', '644', `${CLIPS}/three.mp4`]);
  await waitFor('a good run ends it', within, async () => (await problems()).length === 0);
  const { last } = await robonetOk<ScheduleView>(attic, ['schedule', 'show', id.slice(0, 8)]);
  expect(last?.state).toBe('well');
  await robonetOk(attic, ['schedule', 'remove', id]);
});
