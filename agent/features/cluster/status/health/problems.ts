/** The problems that follow from a node's view of itself, of the mesh and of each member. Pure. */
import { doctorOn, pageOfNode, rebootOf, forgetRemedy } from '#agent/platform/health/common-remedies.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { withPublicEffects } from '#agent/lib/requests/for-caller.ts';
import { purposeOf } from '#agent/lib/requests/sentences.ts';
import type { OnlyCopies } from '../plain/data-safety.ts';
import { hasJustStopped } from '#agent/platform/peers/absence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { isTooOld, OLDEST_SUPPORTED } from '#agent/platform/peers/supported-releases.ts';
import type { Problem } from '#agent/platform/feature.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { followRemedy } from '#agent/features/cluster/status/public/follow-remedy.ts';
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { RepairAdvice } from '#mesh/node/state/repair-views.ts';
import { type Advice, adviceOf, advise, inTerminal, listing, pageRemedy } from '#core/errors/advice.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import type { Millis } from '#core/time/time.ts';
import type { PortAnswer } from '#mesh/driver/port-probe.ts';
import { advertisedDevices, advertisedSkills } from '#mesh/node/links/facts-codec.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { DrainStage, NodeView, OwnStatusView, StatusView } from '#mesh/node/state/views.ts';
import { requesterText } from '#mesh/approvals/requester.ts';
import { summaryOf } from '#mesh/ledger/command-view.ts';

export const LOG_BEHIND = 'LOG_BEHIND';

/** The placeholder for the data that only an offline node has, if its holdings have not been read. */
export const UNKNOWN_COPIES = ['some data'];

/** What is known about an offline member. */
export interface Absence {
  readonly port: PortAnswer;
  /** The names of the data that may exist on no reachable node. */
  readonly onlyCopies: readonly string[];
  /**
   * The same data as `onlyCopies`, split into volumes and other data. Undefined if the node's holdings have not been
   * read.
   */
  readonly byKind?: OnlyCopies | undefined;
}

/** The member through which an offline remote device connected. */
export interface LostRelay {
  readonly name: string;
  /** True if the node is offline, and false if it was removed. */
  readonly isMember: boolean;
}

/**
 * The advice for an offline node, by how its port responded. If the port responds, the machine has power and a network.
 */
const STEPS_BY_PORT: Readonly<Partial<Record<PortAnswer, string>>> = {
  'disk-full': 'Its system disk is full: free space on it, or give it a larger card.',
  'disk-read-only': 'Its system disk is failing: switch it off and on, or replace that card or disk.',
  closed: 'Its address answers, but roboNet does not run there: switch it off and on.',
  open: 'Its address answers, but roboNet does not: switch it off and on.',
};

/**
 * Returns the problems that only this node can detect about itself. `interfacesUsed` is the number of usable
 * interfaces, or null if unknown.
 */
export function ownProblems(
  status: OwnStatusView & Pick<StatusView, 'nodes'>,
  interfacesUsed: number | null,
): readonly Problem[] {
  return [...stateProblems(status, interfacesUsed), ...untold(status.self), ...strangers(status)];
}

export function meshProblems(
  status: StatusView,
  absences: ReadonlyMap<string, Absence> = new Map(),
): readonly Problem[] {
  return [
    ...quorumProblems(status, absences),
    ...(status.state === 'refused' ? [] : commands(status)),
    ...waiting(status),
  ];
}

function stateProblems(
  status: OwnStatusView & Pick<StatusView, 'nodes'>,
  interfacesUsed: number | null,
): readonly Problem[] {
  const problems: Problem[] = [];
  // A node may reach the others only through a VPN.
  if (interfacesUsed === 0 && !status.nodes.some(({ self, link }) => !self && link === 'open'))
    problems.push(
      problem(
        'NO_INTERFACE',
        'critical',
        'no usable LAN interface',
        advise`Run ${doctorOn(status.self.name)} to see why each interface was skipped.`,
      ),
    );
  const behind = status.mesh?.repairs.find(({ kind }) => kind === 'behind');
  if (behind !== undefined) {
    const next = advise`Bring the former voters online. If you removed them: ${followRemedy(behind.nodes[0] ?? '', status.self.name)}.`;
    problems.push(problem(LOG_BEHIND, 'critical', behind.text, next));
  }
  if (status.mesh?.upgradeRequired != null)
    problems.push(
      problem(
        'UPGRADE_REQUIRED',
        'critical',
        `upgrade required: ${status.mesh.upgradeRequired}`,
        inTerminal('Run `sudo robonet update` on this node.'),
      ),
    );
  for (const flag of status.degraded)
    problems.push(
      problem(
        'STATE_DEGRADED',
        'critical',
        `stored state is degraded: ${flag}`,
        advise`The node fetches what it can from its peers. Check its disk, then run ${rebootOf(status.self.name)} to clear this. ${inTerminal('On that node, `sudo systemctl restart robonet` also clears it.')}`,
      ),
    );
  if (status.startReason === 'restore' && status.state === 'member')
    problems.push(
      problem(
        'ROLLED_BACK',
        'notice',
        'this machine started from older state (a restored disk, or writes lost in a power cut) and recovered the rest from its peers',
        'No action is needed if you restored it. Otherwise the card or disk is losing writes: replace it.',
      ),
    );
  const reason = status.stateReason;
  switch (status.state) {
    case 'unjoined':
      problems.push(
        problem(
          'UNJOINED',
          'notice',
          reason ?? 'this node belongs to no mesh',
          inTerminal('Create one with `robonet init home`, or join one with `robonet join`.'),
        ),
      );
      break;
    case 'joining':
      problems.push(
        problem(
          'JOINING',
          'notice',
          reason ?? 'this node is joining',
          advise`Wait a moment. ${inTerminal('If nothing happens, run `robonet doctor`.')}`,
        ),
      );
      break;
    case 'lobby':
      problems.push(
        problem(
          'WAITING_FOR_APPROVAL',
          'notice',
          reason ?? 'this node is waiting for approval',
          advise`On a member, check that ${listing('requests')} shows the fingerprint ${status.self.fingerprint}, then approve it there.`,
        ),
      );
      break;
    case 'refused':
      problems.push(problem('REFUSED', 'critical', reason ?? 'the mesh has refused this node', refusedAdvice(status)));
      break;
    case 'contested':
      problems.push(
        problem(
          'IDENTITY_CONTESTED',
          'critical',
          status.self.contest?.text ?? reason ?? 'another machine is running with this identity',
          status.self.contest === null
            ? advise`${inTerminal('Run `robonet identity rotate` on the machine you want to keep.')} Every other machine with this identity is then refused.`
            : settleAdvice(status.self, 'On a voter (on the machine you want to keep, if that is a voter), run '),
        ),
      );
      break;
    case 'member':
      break;
  }
  return problems;
}

function refusedAdvice({ mesh, self }: OwnStatusView): string {
  if (mesh === null) return 'Ask for a new invitation and run `robonet join` again.';
  return `To join as a new node, run \`robonet leave\`, then \`sudo robonet join\`. To lift a ban, run \`robonet node unbar ${self.name}\` on a member.`;
}

function untold({ capabilities }: NodeView): readonly Problem[] {
  const skills = capabilities?.skills.slice(advertisedSkills(capabilities).length) ?? [];
  const devices = capabilities?.devices?.slice(advertisedDevices(capabilities).length) ?? [];
  const left = [...skills, ...devices.flatMap(({ stableNames }) => stableNames.slice(0, 1))];
  if (left.length === 0) return [];
  const text = `this node has more skills, folders, labels and devices than it can advertise; omitted: ${left.join(', ')}`;
  return [
    problem(
      'SKILLS_UNTOLD',
      'warning',
      text,
      'Remove or shorten some in /etc/robonet/config.yaml, and restart the agent. Or unplug a device.',
    ),
  ];
}

const REPAIR_PROBLEMS = {
  stalled: 'QUORUM_STALLED',
  offered: 'REPAIR_OFFERED',
  unfollowed: 'REPAIR_UNFOLLOWED',
  forked: 'LEDGER_FORKED',
} as const;

function quorumProblems(status: StatusView, absences: ReadonlyMap<string, Absence>): readonly Problem[] {
  const { mesh } = status;
  if (mesh === null || status.state !== 'member') return [];
  // Its list of voters is out of date, and its own problems say so.
  if (mesh.repairs.some(({ kind }) => kind === 'behind')) return [];
  const problems: Problem[] = [];
  const margin = quorumMargin(status) ?? 0;
  const lost = status.nodes.filter((node) => node.voter && isGone(node));
  // A remote device cannot become the voter.
  const heir = isRemote(status.self)
    ? status.nodes.find((node) => !isRemote(node) && !lost.includes(node))
    : status.self;
  const repair = remedy('discards', 'voters repair', null, {
    role: 'local',
    node: (heir ?? status.self).name,
    assumesOff: lost.map(({ name }) => name),
  });
  const links = { explains: [fact('quorum')], dependsOn: lost.map(({ aid }) => fact('online', aid)) };
  if (margin < 0) {
    const offered = mesh.repairs.find(({ kind }) => kind === 'offered');
    const text = `${mesh.quorum + margin} of ${counted(mesh.voters, 'voter')} can be reached, and a change needs ${mesh.quorum}: the mesh is read-only`;
    const wait = 'Bring a voter back online; until then no service can move or change.';
    const next =
      offered !== undefined
        ? inTerminal(offered.next)
        : heir === undefined
          ? wait
          : advise`${wait} If the voters are permanently lost, run ${repair}.`;
    problems.push({ ...problem('QUORUM_UNREACHABLE', 'critical', text, next), ...links });
  }
  for (const each of mesh.repairs) {
    const { kind, text, next } = each;
    if (kind === 'behind') continue;
    const found = problem(REPAIR_PROBLEMS[kind], kind === 'unfollowed' ? 'warning' : 'critical', text, next);
    problems.push(
      kind === 'stalled'
        ? { ...found, ...links, remedies: [repair], inTerminal: [`\`${repair.command}\``] }
        : { ...found, ...followAdvice(each, status.self.name) },
    );
  }
  if (mesh.parting !== null)
    problems.push(problem('LEDGER_FORKED', 'critical', mesh.parting.text, inTerminal(mesh.parting.next)));
  return [...problems, ...isolation(status, absences)];
}

function followAdvice({ kind, nodes, next }: RepairAdvice, self: string): Advice {
  const [first = ''] = nodes;
  if (kind === 'offered')
    return advise`If you ran the repair, run ${followRemedy(first, self)}. ${inTerminal('If not, the reporting node is compromised: ban it with `robonet node bar`.')}`;
  const remedies = nodes.map((node) => followRemedy(self, node));
  if (kind === 'forked')
    return { ...inTerminal(next), remedies: remedies.map((each) => ({ ...each, effect: 'discards' })) };
  const others = nodes.length > 1 ? ', and the same for each of the others' : '';
  return { ...advise`Run ${followRemedy(self, first)}${others}.`, remedies };
}

function hasAnswer(absences: ReadonlyMap<string, Absence>): boolean {
  return [...absences.values()].some(({ port }) => port !== 'unreachable');
}

/**
 * Returns the problem ISOLATED if no other node is reachable. This node's own connection is the likely cause only if
 * several nodes are missing and none of their addresses responds.
 */
function isolation({ nodes }: StatusView, absences: ReadonlyMap<string, Absence>): readonly Problem[] {
  const others = nodes.filter((node) => !node.self);
  const [first, second] = others.filter((node) => !isAsleep(node) && node.capabilities?.drain !== 'done');
  if (first === undefined || !others.every(isGone)) return [];
  const text =
    others.length === 1
      ? 'the other node cannot be reached'
      : `none of the ${others.length} other nodes can be reached`;
  const isConnected = second === undefined || hasAnswer(absences);
  const links = isConnected ? { dependsOn: [fact('online', first.aid)] } : { explains: [fact('connected')] };
  return [
    {
      ...problem(
        'ISOLATED',
        'critical',
        text,
        inTerminal("Check their power and this node's network, then run `robonet doctor`."),
      ),
      ...links,
    },
  ];
}

/**
 * Returns a problem if this node is a laptop that gets no response from any node. It has probably been carried away, so
 * the mesh's health is unknown to it.
 */
export function awayProblem(
  status: StatusView,
  absences: ReadonlyMap<string, Absence> = new Map(),
): Problem | undefined {
  const isLaptop = status.state === 'member' && status.self.capabilities?.sleeps === true;
  if (!isLaptop || hasAnswer(absences) || isolation(status, absences).length === 0) return undefined;
  return problem(
    'ISOLATED',
    'critical',
    "this computer reaches no other node: it seems to be away from home, so the mesh's health is unknown",
    advise`Connect to the mesh's network. ${inTerminal('If you are on it, check the power of the nodes, and see `robonet explain ISOLATED`.')}`,
  );
}

/**
 * Returns the problems of one node as this node sees it. Each text names the node. A machine that sleeps is expected to
 * come and go.
 */
export function memberProblems(
  status: StatusView,
  node: NodeView,
  now: Millis,
  { port, onlyCopies }: Absence = { port: 'unreachable', onlyCopies: UNKNOWN_COPIES },
  lostRelay?: LostRelay,
): readonly Problem[] {
  const problems: Problem[] = [];
  const drain = node.capabilities?.drain;
  const doctorHere = { ...doctorOn(status.self.name), node: null };
  const offline = { explains: [fact('online', node.aid)], dependsOn: [fact('connected')] };
  if (lostRelay !== undefined) problems.push({ ...cutOffProblem(node, lostRelay), explains: offline.explains });
  else if (drain !== undefined) problems.push({ ...drainProblem(node, drain), ...(isGone(node) && offline) });
  else if (isAwaitedFromReboot(status, node) && hasJustStopped(node, now))
    problems.push({ ...rebootingProblem(node), ...offline });
  else if (isGone(node) && !isAsleep(node))
    problems.push({
      ...offlineProblem(node, now, port, removalAdvice(status, node, onlyCopies), isAwaitedFromReboot(status, node)),
      ...offline,
      plain: { step: STEPS_BY_PORT[port] },
    });
  if (!node.self && node.contest?.believed === false)
    problems.push(
      problem(
        'IDENTITY_CONTESTED',
        'notice',
        `${node.contest.observers.join(', ')} reports: ${node.contest.text}. No other node has confirmed this, so no action was taken`,
        `If a disk was copied, stop the copy. Otherwise check ${node.contest.observers.join(', ')}.`,
      ),
    );
  else if (!node.self && node.contest !== null)
    problems.push(
      problem(
        'IDENTITY_CONTESTED',
        'critical',
        node.contest.text,
        settleAdvice(node, 'Decide which machine is the copy. Then, on a voter, run '),
      ),
    );
  const version = node.capabilities?.agentVersion ?? '';
  if (isTooOld(version))
    problems.push(
      problem(
        'AGENT_TOO_OLD',
        'warning',
        `${node.name} runs roboNet ${version}, and this release works only beside ${OLDEST_SUPPORTED} or newer; apps and data on it may not work`,
        advise`Update it with ${remedy('repairs', 'update start', ['update.start', {}], { role: 'admin-key' })}. If that skips it, update ${node.name} from a file; ${inTerminal('`robonet update --help`')} shows how.`,
      ),
    );
  if (node.trust?.standing === 'frozen')
    problems.push(
      problem(
        'TRUST_FROZEN',
        'warning',
        `${node.name} reused an incarnation number, as happens after restoring a backup; its trust is frozen`,
        advise`If you restored it, run ${settle(node, null)} on a voter. Otherwise look for a copy of its disk.`,
      ),
    );
  if (node.trust?.standing === 'clear' && node.access?.suspended != null)
    problems.push(
      problem(
        'RIGHTS_SUSPENDED',
        'warning',
        `the rights of ${node.name} are suspended`,
        `${node.name}: ${node.access.remedy ?? ''}.`,
      ),
    );
  if (node.trust?.standing === 'convicted')
    problems.push(
      problem(
        'EQUIVOCATION',
        'critical',
        `${node.name} signed two conflicting statements; its identity is permanently untrusted`,
        advise`It was cloned while running, or its key was stolen. ${inTerminal('Run `robonet leave` on that machine to give it a new identity.')}`,
      ),
    );
  if (!node.self && node.liveness === 'suspect' && !isAsleep(node))
    problems.push({
      ...problem('NODE_SUSPECT', 'notice', `${node.name} is not responding`, 'Wait a few seconds while it is probed.'),
      ...offline,
    });
  if (node.unstable && !isGone(node) && node.capabilities?.sleeps !== true)
    problems.push(
      problem(
        'NODE_UNSTABLE',
        'warning',
        `${node.name} keeps disconnecting`,
        advise`Check its cable, Wi-Fi signal and power supply, and run ${doctorOn(node.name)}.`,
      ),
    );
  else if (!node.self && node.liveness === 'up' && node.link === 'failing' && node.access?.suspended !== 'quarantine')
    problems.push(
      problem(
        'NODE_NOT_REACHED',
        'notice',
        `${node.name} is online, but not reachable from here`,
        advise`Run ${doctorHere} to find what blocks the connection.`,
      ),
    );
  else if (node.via !== undefined && !isRemote(node) && !isRemote(status.self))
    problems.push(
      problem(
        'NODE_NOT_REACHED',
        'notice',
        `${node.name} is reachable from here only through ${node.via}`,
        advise`If it is at another site, make it a remote device. Otherwise run ${doctorHere} to find what blocks the connection.`,
      ),
    );
  for (const condition of node.conditions) {
    if (condition.until !== null || (isAsleep(node) && isGone(node))) continue;
    problems.push({
      dependsOn: [fact('online', node.aid)],
      ...problem(
        condition.kind.toUpperCase().replaceAll('-', '_'),
        condition.severity,
        `${node.name}: ${condition.text}`,
        advise`Run ${pageRemedy(`node ${node.name}`, pageOfNode(node.name))} for details.`,
      ),
    });
  }
  return problems;
}

/**
 * Returns the advice on removing an offline node. There is none without a quorum, and removal is never the first step
 * for a node that may have the only copy of some data.
 */
function removalAdvice(status: StatusView, { name }: NodeView, onlyCopies: readonly string[]): Advice | string {
  if ((quorumMargin(status) ?? 0) < 0) return '';
  if (onlyCopies.length > 0) {
    const preview = remedy('reads', `node forget ${name} --dry-run`, null, { role: 'admin' });
    return advise` Keep its disk: it may have the only or the newest copy of ${namesOf(onlyCopies)}. If it is permanently gone, see ${preview}.`;
  }
  return advise` If it is permanently gone, run ${forgetRemedy(name, [name])}.`;
}

/**
 * Returns the remedy that forgets a node. It also works for a voter, because the command and the button remove the vote
 * first.
 */
/** Whether the node has stopped in order during its turn in an approved reboot. */
function isAwaitedFromReboot({ approvals }: StatusView, { aid, liveness }: NodeView): boolean {
  const hasTurn = approvals.some(
    ({ operation, phase, targets, outcomes }) =>
      operation === 'reboot' && phase === 'certified' && targets[outcomes.length]?.aid === aid,
  );
  return hasTurn && liveness === 'stopped';
}

/** A power cut can damage a machine that is starting, so nothing advises one yet. */
function rebootingProblem({ name }: NodeView): Problem {
  const step = 'Leave it switched on, and look again in three minutes.';
  return {
    ...problem('NODE_DOWN', 'warning', `${name} is offline: it is rebooting`, step),
    plain: { headline: `${name} is rebooting`, step },
  };
}

function offlineProblem(
  { name, liveness, lastSeen }: NodeView,
  now: Millis,
  port: PortAnswer,
  removal: Advice | string,
  hasRebooted: boolean,
): Problem {
  const down = (text: string, next: Advice | string): Problem =>
    problem('NODE_DOWN', 'warning', `${name} is offline${text}`, advise`${next}${removal}`);
  if (port === 'disk-full') return down(': its state disk is full', 'Free space on it; it then resumes by itself.');
  if (port === 'disk-read-only')
    return down(
      ': its state disk is read-only or failing',
      'Look for disk errors there with `dmesg`, and reboot it to repair the disk.',
    );
  if (hasRebooted)
    return down(': it has not come back from its reboot', 'Check its power and network, and its screen if it has one.');
  if (liveness === 'stopped')
    return down(': its agent was stopped', inTerminal('Power it on, or run `sudo robonet agent start` on it.'));
  const since =
    lastSeen === null ? ', not seen since this node started' : `, last seen ${formatRelative(lastSeen, now)}`;
  if (port === 'closed')
    return down(
      `${since}: its address answers, but no agent runs there`,
      inTerminal('Run `sudo robonet agent start` on it, which shows why it stopped.'),
    );
  if (port === 'open')
    return down(
      `${since}: its port is open, but its agent does not answer`,
      inTerminal('Run `sudo systemctl restart robonet` on it.'),
    );
  return down(since, 'Check its power and network.');
}

/**
 * Returns the problem of a remote device whose relay is gone. The remote device itself is probably well, so nothing
 * advises removing or restoring it.
 */
function cutOffProblem({ name }: NodeView, relay: LostRelay): Problem {
  const state = relay.isMember ? 'is offline' : 'is no longer a member';
  const text = `${name} cannot be reached, because it connects through ${relay.name}, which ${state}; its apps are probably still running`;
  const step = relay.isMember
    ? `Bring ${relay.name} back online, or forward the router's port to another member.`
    : "Forward the router's port to another member.";
  const headline = `${name} cannot be reached without ${relay.name}`;
  return {
    ...problem('NODE_DOWN', 'warning', text, step),
    subject: name,
    isUnreachable: true,
    plain: { headline, step },
  };
}

function drainProblem(node: NodeView, stage: DrainStage): Problem {
  const { name } = node;
  const undo = remedy('repairs', `node drain ${name} --undo`, ['drain', { node: name, isOver: true }]);
  const next = advise`To return it to service: ${undo}. ${inTerminal(`To replace it, approve the new machine with \`--replaces ${name}\`.`)} To remove it: ${forgetRemedy(name, [])}.`;
  const look = pageRemedy(`node drain ${name}`, pageOfNode(name));
  if (stage === 'done')
    return problem(
      'DRAINED',
      'notice',
      isGone(node) ? `${name} is drained and offline` : `${name} is drained`,
      advise`${look} lists any data that stays on it. ${next}`,
    );
  return isGone(node)
    ? problem(
        'UNPLUGGED_EARLY',
        'warning',
        `${name} went offline before it was safe to unplug`,
        advise`${look} lists the affected work. Power the node on again if you can.`,
      )
    : problem(
        'DRAINING',
        'notice',
        `${name} is draining: do not unplug it yet`,
        advise`${look} lists the remaining work.`,
      );
}

export function isGone({ self, liveness }: NodeView): boolean {
  return !self && (liveness === 'down' || liveness === 'stopped');
}

export function isAsleep({ self, liveness, capabilities }: NodeView): boolean {
  return !self && liveness !== 'up' && capabilities?.sleeps === true;
}

/**
 * Returns the remedy that resolves an identity conflict. `copy` is the boot ID of the machine that gives up the
 * identity, or null if there is only one machine.
 */
function settle({ name }: NodeView, copy: string | null): Remedy {
  const words = `identity settle ${name} ${copy === null ? '--restored' : `--copy ${copy}`}`;
  return remedy(copy === null ? 'repairs' : 'discards', words, ['settle', { node: name, copy }]);
}

function settleAdvice(node: NodeView, lead: string): Advice {
  const [first, second] = node.contest?.holders ?? [];
  const later = second === undefined ? '`robonet identity settle` with `--copy`' : settle(node, second.boot);
  const earlier = first === undefined ? '' : advise`, or ${settle(node, first.boot)} if the first one is`;
  return advise`${lead}${later} if the machine that appeared later is the copy${earlier}.`;
}

function waiting({ requests }: StatusView): readonly Problem[] {
  const [first] = requests;
  if (first === undefined) return [];
  const list = pageRemedy('requests', { panel: 'approvals', title: 'Approvals' });
  const who = requests.length === 1 ? `${first.name} (${first.fingerprint}) asks` : `${requests.length} machines ask`;
  return [
    problem(
      'REQUESTS_WAITING',
      'notice',
      `${who} to join`,
      advise`Run ${list}, and compare the fingerprint with the machine's own screen before you approve it.`,
    ),
  ];
}

function commands({ approvals, self }: StatusView): readonly Problem[] {
  return approvals.flatMap((view) => {
    const { id, by, asksHere, given, needed, phase, waitingFor } = view;
    // Every role reads problems, and alerts send them out of the mesh.
    const shown = withPublicEffects(view, false);
    const what = summaryOf(shown);
    const purpose = view.effects === undefined ? what : purposeOf(shown);
    const request = `${requesterText(view)} wants to ${purpose}`;
    const covers = purpose === what ? '' : `An approval covers: ${what}. `;
    const number = id.slice(0, 8);
    if (phase !== 'open' && phase !== 'certified') return [];
    if (asksHere === null || phase !== 'open') {
      const awaited = phase === 'open' ? `approval (${Math.min(given, needed)} of ${needed} voters)` : waitingFor;
      const text = `${request}: request ${number} ${awaited === null ? 'is running' : `is waiting for ${awaited}`}`;
      const cancel = remedy('dismisses', `requests cancel ${number}`, ['approvals.cancel', { request: id }], {
        role: 'local',
        node: by.name,
      });
      const answer = inTerminal(
        `To answer it, run \`robonet approve ${number}\` or \`robonet deny ${number}\`, as an admin or on another voter.`,
      );
      const first = phase === 'open' ? advise`${covers}${answer} ` : '';
      return [problem('COMMAND_PENDING', 'notice', text, advise`${first}To cancel it, run ${cancel} or as an admin.`)];
    }
    const here = { role: 'local', node: self.name } as const;
    const deny = remedy('dismisses', `deny ${number}`, ['answer', { request: id, approves: false }], here);
    // The request may delete anything.
    const approve = remedy('discards', `approve ${number}`, ['answer', { request: id, approves: true }], here);
    const text = `${request} (${given} of ${needed} approvals)`;
    const advice = advise`Run ${deny} or ${approve}: ${asksHere.join('; ')}.`;
    const plain = { data: `${covers}Nothing changes unless it is approved.` };
    return [{ ...problem('APPROVAL_WANTED', 'warning', text, advice), plain }];
  });
}

function strangers(status: OwnStatusView): readonly Problem[] {
  return status.strangers.map(({ mac, addresses, identities, turnedAway }) => {
    const from = mac === null ? addresses.join(', ') : `one machine, MAC ${mac} (${addresses.join(', ')})`;
    return problem(
      'SYBIL_SUSPECTED',
      'warning',
      `${identities} unknown identities asked to join from ${from}; ${turnedAway} attempts were refused`,
      'Find that machine. Approve only fingerprints that you have read from your own machines.',
    );
  });
}

function problem(code: string, severity: Problem['severity'], text: string, next: Advice | string): Problem {
  return { code, severity, text, ...adviceOf(next) };
}
