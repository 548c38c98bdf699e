/** Describes how the hardware has changed. Pure. Only a change of the binding anchor affects the identity; other changes affect capabilities (PHYS-08). */
import type { Millis } from '#core/time/time.ts';
import type { Condition } from '#mesh/node/state/views.ts';
import { anchorsOf, bindingFacts, lacksBoardAnchor } from '../binding/binding-facts.ts';
import type { Disk, HardwareRecord } from '#agent/lib/facts/facts.ts';
import { limits } from '#agent/lib/facts/limits.ts';

export interface HardwareChange {
  readonly what: string;
  /** The earlier value, or null if the part was not there. */
  readonly before: string | null;
  /** The present value, or null if the part is gone. */
  readonly after: string | null;
  readonly meaning: string;
}

/**
 * All differences between two hardware records. `identityChanged` means that the identifier to which the identity is
 * bound has changed.
 */
export interface HardwareDifference {
  readonly changes: readonly HardwareChange[];
  readonly identityChanged: boolean;
  /** One line per change, empty for none. */
  readonly text: string;
}

/**
 * The share by which the memory size must differ to count as a change, because kernels reserve varying amounts of
 * memory.
 */
const MEMORY_TOLERANCE = 0.02;

/**
 * Returns what changed between two hardware records of one node. `bindingKind` is the kind of its identity's hardware
 * binding.
 */
export function compareHardware(
  before: HardwareRecord,
  after: HardwareRecord,
  bindingKind = 'soft',
): HardwareDifference {
  const anchorBefore = describe(bindingFacts(before));
  const anchorAfter = describe(bindingFacts(after));
  const identityChanged = anchorBefore !== anchorAfter && !hasOnlyOtherParts(before, after, bindingKind);
  const changes: HardwareChange[] = [];
  const note = (what: string, was: string | null, is: string | null, meaning: string): void => {
    if (was !== is) changes.push({ what, before: was, after: is, meaning });
  };
  if (identityChanged)
    note(
      'machine',
      anchorBefore,
      anchorAfter,
      'the identity is bound to the old hardware: this looks like another machine with a copied disk, and needs approval',
    );
  if (before.serial !== after.serial && !anchorAfter?.includes(after.serial ?? '\0'))
    note('serial number', before.serial, after.serial, 'another board');
  note('model', before.model, after.model, 'another kind of machine');
  note('architecture', before.arch, after.arch, 'programs for the old architecture do not run');
  if (Math.abs(before.memoryBytes - after.memoryBytes) > before.memoryBytes * MEMORY_TOLERANCE) {
    const less = after.memoryBytes < before.memoryBytes;
    note(
      'memory',
      gibibytes(before.memoryBytes),
      gibibytes(after.memoryBytes),
      less
        ? 'tasks that need more are no longer placed here; a module may be loose or broken'
        : 'larger tasks can run here',
    );
  }
  note(
    'processors',
    String(before.cpu.cores),
    String(after.cpu.cores),
    after.cpu.cores < before.cpu.cores ? 'fewer tasks can run here' : 'more tasks can run here',
  );
  note('processor', before.cpu.model, after.cpu.model, 'another processor');
  note(
    'graphics processor',
    before.gpu,
    after.gpu,
    after.gpu === null ? 'tasks that need it are no longer placed here' : 'tasks that need it can run here',
  );
  note(
    'accelerator',
    before.npu,
    after.npu,
    after.npu === null ? 'AI inference is no longer placed here' : 'AI inference can run here',
  );
  compareDisks(before.disks, after.disks, note);
  for (const card of before.interfaces)
    if (!after.interfaces.some(({ mac }) => mac === card.mac))
      note(`network card ${card.name}`, card.mac, null, 'the node must be reached through another interface');
  for (const card of after.interfaces)
    if (!before.interfaces.some(({ mac }) => mac === card.mac))
      note(`network card ${card.name}`, null, card.mac, 'the node has an additional interface');
  for (const device of before.devices)
    if (!after.devices.includes(device)) note(device, 'present', null, `the skill "${device}" is withdrawn`);
  for (const device of after.devices)
    if (!before.devices.includes(device)) note(device, null, 'present', `the skill "${device}" is offered`);
  return { changes, identityChanged, text: changes.map(line).join('\n') };
}

/**
 * Whether a machine without a serial number is still the same machine with other parts: it still has one of its
 * identifiers, or its identity is bound to none of them.
 */
function hasOnlyOtherParts(before: HardwareRecord, after: HardwareRecord, bindingKind: string): boolean {
  if (!lacksBoardAnchor(before)) return false;
  if (bindingKind !== 'soft') return true;
  const earlier = anchorsOf(before);
  const candidates = earlier.filter(([name]) => name === earlier[0]?.[0]).map(String);
  return anchorsOf(after).some((anchor) => candidates.includes(String(anchor)));
}

type Note = (what: string, was: string | null, is: string | null, meaning: string) => void;

function compareDisks(before: readonly Disk[], after: readonly Disk[], note: Note): void {
  const same = (a: Disk, b: Disk): boolean =>
    a.id !== null && b.id !== null ? a.id === b.id : a.name === b.name && a.bytes === b.bytes;
  const gone = before.filter((disk) => !after.some((other) => same(disk, other)));
  const come = after.filter((disk) => !before.some((other) => same(disk, other)));
  for (const disk of gone) {
    const swap = come.findIndex((other) => other.name === disk.name);
    const successor = swap < 0 ? undefined : come.splice(swap, 1)[0];
    note(
      `disk ${disk.name}`,
      disc(disk),
      successor === undefined ? null : disc(successor),
      disk.root
        ? 'the system runs from a different disk; free space is recalculated'
        : 'data stored on it is no longer available',
    );
  }
  for (const disk of come) note(`disk ${disk.name}`, null, disc(disk), 'more storage');
}

/** The condition that shows the change for a day; null if nothing changed. */
export function hardwareChangedCondition(difference: HardwareDifference, now: Millis): Condition | null {
  if (difference.changes.length === 0) return null;
  const text = difference.changes.map(line).join('; ').slice(0, limits.conditionCharactersMax);
  return {
    kind: 'hardware-changed',
    severity: difference.identityChanged ? 'critical' : 'warning',
    text,
    value: difference.changes.length,
    worst: difference.changes.length,
    unit: 'changes',
    since: now,
    until: null,
  };
}

function line(change: HardwareChange): string {
  return `${change.what}: ${change.before ?? 'none'} → ${change.after ?? 'none'} (${change.meaning})`;
}

function describe(facts: ReadonlyMap<string, string>): string | null {
  const [first] = facts;
  return first === undefined ? null : `${first[0]} ${first[1]}`;
}

function disc(disk: Disk): string {
  const id = disk.id === null ? '' : `, ${disk.id.length > 24 ? `${disk.id.slice(0, 24)}…` : disk.id}`;
  return `${disk.model ?? disk.kind} ${gibibytes(disk.bytes)}${id}`;
}

function gibibytes(bytes: number): string {
  return `${Math.round((bytes / 1024 ** 3) * 10) / 10} GiB`;
}
