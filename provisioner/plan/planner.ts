/**
 * Plans the steps that a host still needs. It works backwards from the goal through the preconditions in `step.ts` and skips what already holds, so a
 * second run plans only the rest. Pure.
 */
import { assert } from '#core/errors/assert.ts';
import type { Facts } from '#provisioner/inspect/facts.ts';
import type { Manifest } from '#provisioner/target/manifest.ts';
import { executablePath, stateDir, touchedPaths } from '#provisioner/target/paths.ts';
import { contracts, type AgentImage, type Condition, type Step, type StepKind } from './step.ts';
import type { HostSettingName } from './host-settings.ts';
import type { NodeClass } from '#mesh/node/state/views.ts';

export interface Goal {
  readonly label: string;
  readonly image: AgentImage;
  /** The folder on this machine that keeps the node's next key; null to leave the key on the host. */
  readonly escrow: string | null;
  readonly podman?: boolean | undefined;
  readonly nodeClass?: NodeClass | undefined;
  readonly settings?: readonly HostSettingName[];
  /** Whether the host joins a mesh by invitation, or creates a mesh with this name. */
  readonly way: { readonly kind: 'join'; readonly meshId: string } | { readonly kind: 'found'; readonly name: string };
}

/** Returns the steps that the host still needs, ordered so that each step's preconditions hold. */
export function plan(facts: Facts, goal: Goal): readonly Step[] {
  const holds = new Set(held(facts, goal));
  const ordered: StepKind[] = [];
  const reach = (condition: Condition, path: readonly Condition[]): void => {
    if (holds.has(condition)) return;
    assert(!path.includes(condition), `the contracts lead in a circle: ${[...path, condition].join(' → ')}`);
    const kind = providerOf(condition, goal);
    for (const need of contracts[kind].needs) reach(need, [...path, condition]);
    ordered.push(kind);
    holds.add(condition);
  };
  // These steps come first, so that their failure leaves no agent on the host.
  if (goal.podman === true) reach('podman', []);
  if ((goal.settings ?? []).length > 0) reach('configured', []);
  // Before the agent starts, so that the mesh never sees the node without its class.
  if (goal.nodeClass !== undefined && facts.agent?.running !== true) reach('class', []);
  reach('closed', []);
  return ordered.map((kind) => stepOf(kind, facts, goal));
}

/** The steps that replace the agent of a member. */
export function planUpgrade({ leftovers }: Facts, image: AgentImage): readonly Step[] {
  const cleanup: Step[] =
    leftovers.length === 0 ? [] : [{ kind: 'clear-leftovers', paths: leftovers.map(({ path }) => path) }];
  return [
    ...cleanup,
    { kind: 'open-staging', createsFolder: false },
    { kind: 'push-agent', image },
    { kind: 'verify-agent', image },
    { kind: 'upgrade-agent' },
    { kind: 'close-staging' },
  ];
}

/** Whether a plan made from the facts `before` still applies `now`: nothing was installed, joined or rolled back meanwhile. */
export function stillHolds(before: Facts, now: Facts): boolean {
  const premises = ({ agent, manifest }: Facts): string =>
    JSON.stringify([agent?.running, agent?.sha256, agent?.meshId, agent?.ledger, manifest]);
  return premises(before) === premises(now);
}

function held(facts: Facts, goal: Goal): readonly Condition[] {
  const conditions: Condition[] = goal.escrow === null ? ['escrowed'] : [];
  if (facts.leftovers.length === 0) conditions.push('clean');
  if (facts.agent?.running === true) conditions.push('executable', 'service', 'verified', 'pushed');
  else if (facts.agent?.sha256 === goal.image.sha256 && facts.manifest !== null)
    conditions.push('executable', 'verified', 'pushed');
  // A manually installed agent gets no manifest, so undo leaves it alone.
  if (facts.manifest !== null || facts.agent?.running === true) conditions.push('manifest');
  return conditions;
}

function providerOf(condition: Condition, goal: Goal): StepKind {
  if (condition === 'member') return goal.way.kind === 'join' ? 'join-mesh' : 'found-mesh';
  const [kind] = kinds().filter((each) => contracts[each].gives === condition);
  assert(kind !== undefined, `some step brings about "${condition}"`);
  return kind;
}

function kinds(): readonly StepKind[] {
  return Object.keys(contracts).filter((key): key is StepKind => key in contracts);
}

function stepOf(kind: StepKind, facts: Facts, goal: Goal): Step {
  const created = touchedPaths.filter((path) => !facts.existing.includes(path));
  const ours = facts.manifest?.created ?? created;
  switch (kind) {
    case 'clear-leftovers':
      return { kind, paths: facts.leftovers.map(({ path }) => path) };
    case 'open-staging':
      return { kind, createsFolder: created.includes('/usr/local/bin') };
    case 'push-agent':
    case 'verify-agent':
      return { kind, image: goal.image };
    case 'write-manifest':
      return { kind, manifest: manifestOf('begun', facts, goal) };
    case 'install-service':
      return {
        kind,
        created: ours,
        purge: ours.includes('/etc/robonet') && ours.includes(stateDir) && ours.includes(executablePath),
      };
    case 'make-invitation':
      return { kind, label: goal.label };
    case 'found-mesh':
      return { kind, name: goal.way.kind === 'found' ? goal.way.name : goal.label, manifest: completed(facts, goal) };
    case 'join-mesh':
      return { kind, manifest: completed(facts, goal) };
    case 'escrow-next-key':
      return { kind, folder: goal.escrow ?? '' };
    case 'set-class':
      return { kind, nodeClass: goal.nodeClass ?? 'server' };
    case 'configure-host':
      return { kind, settings: goal.settings ?? [] };
    case 'install-podman':
    case 'upgrade-agent':
    case 'install-executable':
    case 'confirm-membership':
    case 'close-staging':
      return { kind };
  }
}

function manifestOf(state: Manifest['state'], facts: Facts, goal: Goal): Manifest {
  return {
    v: 1,
    state,
    label: goal.label,
    agentSha256: goal.image.sha256,
    meshId: goal.way.kind === 'join' ? goal.way.meshId : null,
    // Files that an interrupted run created belong in the manifest, although they exist by now.
    created: [...(facts.manifest?.created ?? touchedPaths.filter((path) => !facts.existing.includes(path)))],
    installedService: true,
  };
}

/**
 * Returns the manifest to write once the host has joined, or null for an agent that was installed without a manifest.
 */
function completed(facts: Facts, goal: Goal): Manifest | null {
  return facts.agent?.running === true && facts.manifest === null ? null : manifestOf('complete', facts, goal);
}
