/**
 * PHYS-09: under-voltage, overheating or a read-only/worn card is staged on a node: within 10 s its condition and the
 * plain-language cause appear mesh-wide, heavy tasks go elsewhere, and on recovery it clears with start, end and worst
 * value kept.
 */
import { expect, test } from 'vitest';
import { type FactChanges, stageBoard, stageFacts, stagings } from '#test/kit/stage-facts.ts';
import type { PlacementView } from '#agent/features/work/tasks/placement.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { Condition, ConditionKind } from '#mesh/node/state/views.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, nodesOf, robonetOk } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, expectHealthy, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const FACTS = '/srv/facts';
const PROMISED_MS = 10_000;
const programs = (): { readonly robonet: string } => ({ robonet: robonetProgram() });
const names = ['laptop', 'pi', 'bystander'];

const lan = useLan(
  () => names.map((name) => ({ name, programs: programs() })),
  async () => {
    stageBoard(lan.host('pi').path(FACTS), 'raspberry-pi-4b');
    await lan.host('pi').writeFile('/etc/robonet/config.yaml', `facts: ${FACTS}\n`);
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), [lan.host('pi'), lan.host('bystander')]);
    await waitForMembers(lan.host('bystander'), names, lan.evidence);
  },
);

function stage(changes: FactChanges): void {
  stageFacts(lan.host('pi').path(FACTS), changes);
}

/** Where the laptop has a command run, and what speaks against the pi. */
async function placed(): Promise<{ readonly on: string; readonly healthOfPi: number | undefined }> {
  const { node, placement } = await robonetOk<TaskView & { readonly placement: PlacementView }>(lan.host('laptop'), [
    'run',
    '--',
    'true',
  ]);
  return { on: node.name, healthOfPi: placement.candidates.find(({ name }) => name === 'pi')?.merits['health'] };
}

async function conditionSeenBy(observer: string, kind: ConditionKind): Promise<Condition | undefined> {
  const pi = (await nodesOf(lan.host(observer))).find((node) => node.name === 'pi');
  return pi?.conditions.find((condition) => condition.kind === kind);
}

test('PHYS-09 a healthy staged board shows its model and no condition', async () => {
  const pi = (await nodesOf(lan.host('laptop'))).find((node) => node.name === 'pi');
  expect(pi?.capabilities?.profile).toBe('raspberry-pi-4b');
  expect(pi?.capabilities?.model).toMatch(/Raspberry Pi 4 Model B/);
  expect(pi?.conditions.filter((condition) => condition.until === null)).toEqual([]);
  expect((await placed()).healthOfPi).toBe(0);
});

const cases: readonly {
  readonly staging: 'under-voltage' | 'heat' | 'read-only-root' | 'worn-card';
  readonly kind: ConditionKind;
  readonly cause: RegExp;
  readonly hasWorst: boolean;
}[] = [
  { staging: 'under-voltage', kind: 'under-voltage', cause: /power supply|voltage/i, hasWorst: false },
  { staging: 'heat', kind: 'hot', cause: /83/, hasWorst: true },
  { staging: 'read-only-root', kind: 'storage-read-only', cause: /read-only/i, hasWorst: false },
  { staging: 'worn-card', kind: 'storage-worn', cause: /card|error|worn|storage/i, hasWorst: true },
];

for (const { staging, kind, cause, hasWorst } of cases) {
  test(`PHYS-09 ${staging} is known mesh-wide with its cause, and clears with start, end and worst value`, async () => {
    stage(stagings[staging]);
    const seen = await waitFor(
      `${kind} is seen from the bystander`,
      { withinMs: 40_000, evidence: lan.evidence },
      async () => {
        const condition = await conditionSeenBy('bystander', kind);
        return condition?.until === null ? condition : undefined;
      },
    );
    record({
      useCase: 'PHYS-09',
      what: `${staging} known mesh-wide`,
      measuredMs: seen.elapsedMs,
      promisedMs: PROMISED_MS,
    });
    expect(seen.value.text).toMatch(cause);
    expect(['warning', 'critical']).toContain(seen.value.severity);
    for (const observer of ['laptop', 'pi']) expect((await conditionSeenBy(observer, kind))?.until).toBeNull();
    const text = await lan.host('laptop').run(['robonet', 'status', '--no-color']);
    expect(text.stdout).toContain('pi');
    expect(text.stdout).toMatch(cause);
    // Work goes elsewhere: in serious trouble it is no candidate at all.
    const { on, healthOfPi } = await placed();
    expect(on).not.toBe('pi');
    expect(healthOfPi ?? -1).toBeLessThan(0);
    // The others are not tainted by it.
    expect(
      (await nodesOf(lan.host('laptop')))
        .filter((node) => node.name !== 'pi')
        .flatMap((node) => node.conditions.filter((each) => each.kind === kind)),
    ).toEqual([]);

    stage(stagings[`${staging}-over`]);
    const cleared = await waitFor(`${kind} has cleared`, { withinMs: 40_000, evidence: lan.evidence }, async () => {
      const condition = await conditionSeenBy('bystander', kind);
      return condition !== undefined && condition.until !== null ? condition : undefined;
    });
    record({
      useCase: 'PHYS-09',
      what: `${staging} cleared mesh-wide`,
      measuredMs: cleared.elapsedMs,
      promisedMs: PROMISED_MS,
    });
    expect(cleared.value.since).toBe(seen.value.since);
    expect(cleared.value.until).toBeGreaterThan(cleared.value.since);
    if (hasWorst) expect(cleared.value.worst).not.toBeNull();
  });
}

test('PHYS-09 each start and end is in the events of the node', async () => {
  const codes = (await eventsOf(lan.host('pi')))
    .filter((event) => /CONDITION/.test(event.code))
    .map((event) => `${event.code} ${JSON.stringify(event.data)}`);
  for (const { kind } of cases) {
    expect(codes.filter((line) => line.includes(kind)).length).toBeGreaterThanOrEqual(2);
  }
  await expectHealthy([lan.host('laptop'), lan.host('bystander')], names);
});
