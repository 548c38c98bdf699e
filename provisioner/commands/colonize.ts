/** Provisions the hosts of `provision HOST…`, `--inventory` or `--scan`, and reports the results. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { addContext, readContexts } from '#mesh/driver/operator/contexts.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { leaveOtherAgents } from '#provisioner/agents/copy-agents.ts';
import { escrowFolder, EscrowStore } from '#provisioner/escrow/escrow-store.ts';
import { colonizeHost, type ColonizeOptions, type FleetHost } from '#provisioner/fleet/colonize-host.ts';
import { inParallel, serialQueue } from '#provisioner/fleet/fleet.ts';
import { exitOf, outcomeDocument, type HostOutcome } from '#provisioner/fleet/outcome.ts';
import { createReplacer } from '#provisioner/fleet/replace.ts';
import { rollingUpgrader } from '#provisioner/fleet/upgrade.ts';
import { findRootAccess } from '#provisioner/inspect/inspect.ts';
import { describeStep, describeUndo, shellLines } from '#provisioner/plan/describe.ts';
import { printable } from '#core/terminal/table.ts';
import { FleetScreen, recapLines } from '#provisioner/screens/fleet-screen.ts';
import { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { undoFleet } from '#provisioner/undo/undo-fleet.ts';
import { undoHost } from '#provisioner/undo/undo-host.ts';
import { chosenClass } from './options.ts';
import { hostOf } from './targets.ts';
import type { NamedHost } from './reach.ts';
import type { RunContext } from './run-context.ts';

const parallelDefault = 10;

/** Provisions the hosts, prints the table of results, and returns the exit code. */
export async function colonize(
  hosts: readonly NamedHost[],
  invocation: Invocation,
  context: VerbContext,
  runContext: RunContext,
): Promise<ExitCode> {
  const { output } = context;
  const images = findAgentImages(invocation.text('agents') ?? null);
  const fleet = hosts.map((host) => runContext.reach.bind(host));
  const dryRun = invocation.flag('dryRun');
  const found = invocation.text('found') ?? null;
  const kept: Session[] = [];
  const screen = new FleetScreen(output, runContext.live, fleet);
  const escrow = invocation.flag('escrow') ? new EscrowStore(escrowFolder(context.env)) : null;
  const common: Omit<ColonizeOptions, 'sponsor' | 'found'> = {
    images,
    escrow,
    podman: invocation.flag('podman'),
    nodeClass: chosenClass(invocation),
    mayConfigure: async (question) =>
      invocation.flag('configureHost') || (!dryRun && (await runContext.asker.confirm(question))),
    dryRun,
    upgrader: rollingUpgrader(
      async (question) => invocation.flag('upgrade') || (!dryRun && (await runContext.asker.confirm(question))),
      dryRun,
    ),
    replacer: createReplacer(invocation.flag('replace'), (question) => runContext.asker.confirm(question), dryRun),
    report: (host, news) => screen.news(host, news),
    signal: context.signal,
  };
  const outcomes: HostOutcome[] = [];
  let saved: string | undefined;
  let sponsor: Sponsor | null = null;
  try {
    let rest = fleet;
    if (found === null) sponsor = await findSponsor(invocation, context, runContext, kept);
    else {
      const [first, ...others] = fleet;
      if (first === undefined) return EXIT.ok;
      const founder: { root: Session | null; address: string } = { root: null, address: '' };
      const outcome = await colonizeHost(first, {
        ...common,
        sponsor: null,
        found,
        onFounder: (root, address) => {
          founder.root = root;
          founder.address = address;
          kept.push(root);
        },
      });
      if (founder.root !== null && outcome.kind === 'joined') {
        screen.news(first, { kind: 'phase', text: 'copying the agent for other processors' });
        await leaveOtherAgents(images, founder.root, context.signal);
      }
      outcomes.push(outcome);
      screen.ended(outcome);
      rest = others;
      if (founder.root !== null) sponsor = await Sponsor.at(founder.root, { address: founder.address });
      else if (rest.length > 0) {
        const cause =
          outcome.kind === 'failed'
            ? `the first host could not create the mesh: ${outcome.fault.message}`
            : `the mesh "${found}" does not exist yet`;
        outcomes.push(...(dryRun && outcome.kind !== 'failed' ? [] : rest.map((host) => notStarted(host, cause))));
        if (dryRun && outcome.kind !== 'failed')
          output.note(`the other ${rest.length} hosts would then join "${found}"`);
        rest = [];
      }
    }
    const settled = await inParallel(rest, parallelOf(invocation), async (host) => {
      const outcome = context.signal.aborted
        ? notStarted(host, 'interrupted before it began', ERROR_CODE.provisionInterrupted)
        : await colonizeHost(host, { ...common, sponsor, found: null });
      screen.ended(outcome);
      return outcome;
    });
    outcomes.push(...settled);
    if (sponsor !== null && !dryRun) await prepareForApps(sponsor, settled, context);
    if (found !== null && sponsor !== null && !dryRun)
      saved = addContext(context.env, { id: sponsor.meshId, name: sponsor.meshName }, await sponsor.members());
  } finally {
    screen.close();
    for (const session of kept) await session.close();
  }
  if (saved !== undefined)
    output.note(
      printable(
        `Saved the mesh as the context ${saved}. Operate it from here with \`robonet status\`; \`robonet context\` lists your meshes.`,
      ),
    );
  return finish(
    outcomes,
    { dryRun, mesh: sponsor === null ? null : { id: sponsor.meshId, name: sponsor.meshName, sponsor: sponsor.where } },
    context,
  );
}

async function prepareForApps(
  sponsor: Sponsor,
  outcomes: readonly HostOutcome[],
  { output, signal }: VerbContext,
): Promise<void> {
  if (sponsor.status.overview?.services === undefined) return;
  for (const outcome of outcomes) {
    if (outcome.kind !== 'joined') continue;
    const shared = await sponsor.prepare(outcome.fingerprint, signal);
    const name = printable(outcome.name);
    if (shared === null)
      output.note(`To let ${name} take over apps, run \`robonet node prepare ${name}\` as an admin.`);
    else if (shared.length > 0) output.note(printable(`To take over apps, ${name} can now read ${shared.join(', ')}.`));
  }
}

/** Removes the hosts from their mesh and uninstalls their agents, several hosts at a time. */
export async function undo(
  hosts: readonly NamedHost[],
  invocation: Invocation,
  context: VerbContext,
  runContext: RunContext,
): Promise<ExitCode> {
  const fleet = hosts.map((host) => runContext.reach.bind(host));
  const screen = new FleetScreen(context.output, runContext.live, fleet);
  const dryRun = invocation.flag('dryRun');
  const common = { dryRun, force: invocation.flag('force'), inTurn: serialQueue() };
  let outcomes: readonly HostOutcome[] = [];
  try {
    outcomes = await undoFleet(fleet, parallelOf(invocation), async (host) => {
      const outcome = await undoHost(host, {
        ...common,
        report: (about, news) => screen.news(about, news),
        signal: context.signal,
      });
      screen.ended(outcome);
      return outcome;
    });
  } finally {
    screen.close();
  }
  for (const outcome of outcomes) {
    if (outcome.kind === 'undo-planned') {
      const leaving = outcome.leaves === null ? '' : `leave the mesh ${printable(outcome.leaves)}, `;
      context.output.line(
        `${printable(outcome.label)}: would ${leaving}remove the service and`,
        ...outcome.paths.map((path) => `  remove ${printable(path)}`),
      );
    }
    if (outcome.kind === 'undone') context.output.note(`${printable(outcome.label)}: kept: ${outcome.left.join(', ')}`);
  }
  return finish(outcomes, { dryRun, mesh: null }, context);
}

/**
 * Connects to the node that creates the invitations: the host of `--via`, or else the node that `robonet` reaches from
 * this machine. Adds an SSH session to `kept`, for the caller to close.
 */
export async function findSponsor(
  invocation: Invocation,
  context: VerbContext,
  runContext: RunContext,
  kept: Session[],
): Promise<Sponsor> {
  const via = invocation.text('via');
  if (via === undefined)
    return await Sponsor.at(sessionHere(), {
      known: readContexts(context.env).contexts.flatMap(({ members }) => members),
    });
  const host = runContext.reach.bind(hostOf(via));
  const session = await host.connect(context.signal);
  kept.push(session);
  const root = asRoot(session, await findRootAccess(session, host.sudoPassword, context.signal));
  return await Sponsor.at(root, { address: session.address });
}

/** Returns how many hosts are handled at the same time (`--parallel`). */
export function parallelOf(invocation: Invocation): number {
  const value = invocation.value('parallel');
  return typeof value === 'number' ? value : parallelDefault;
}

function notStarted(
  host: FleetHost,
  why: string,
  code: typeof ERROR_CODE.noMeshToJoin | typeof ERROR_CODE.provisionInterrupted = ERROR_CODE.noMeshToJoin,
): HostOutcome {
  return {
    label: host.label,
    address: null,
    seconds: 0,
    kind: 'failed',
    fault: new Fault(code, `${host.label} was not changed: ${why}`),
  };
}

function finish(
  outcomes: readonly HostOutcome[],
  about: { dryRun: boolean; mesh: { id: string; name: string; sponsor: string } | null },
  context: VerbContext,
): ExitCode {
  const { output } = context;
  const count = (kind: HostOutcome['kind']): number => outcomes.filter((outcome) => outcome.kind === kind).length;
  const exit = exitOf(outcomes);
  for (const outcome of outcomes)
    if (outcome.kind === 'planned') {
      output.line(`${outcome.label}: ${outcome.steps.length} steps`);
      for (const [index, step] of outcome.steps.entries()) {
        const back = describeUndo(step);
        output.line(
          `  ${String(index + 1).padStart(2)}. ${describeStep(step)}${back === null ? '' : `  [undo: ${back}]`}`,
        );
        if (output.verbose) output.line(...shellLines(step, outcome.label).map((line) => `      $ ${line}`));
      }
    }
  output.line(...recapLines(outcomes, output));
  output.document('provision', {
    mesh: about.mesh,
    dryRun: about.dryRun,
    hosts: outcomes.map(outcomeDocument),
    summary: {
      joined: count('joined'),
      alreadyMember: count('already-member'),
      planned: count('planned') + count('undo-planned'),
      undone: count('undone'),
      failed: count('failed'),
    },
    exit,
  });
  return exit;
}
