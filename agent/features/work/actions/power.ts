/** Reboots or shuts down this machine. A voter goes down only if the quorum survives. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import type { Power, PowerAction } from '#agent/platform/system/power.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { replaceFile } from '#core/node/disk.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { ACTION_LIMITS as LIMITS } from './public/limits.ts';
import { pause, type Performer, type Ready } from './performer.ts';

const POLL_MS = SECOND / 2;
/** How long a machine waits for its outcome to reach the log before it powers off. */
const REPORT_MS_MAX = 30 * SECOND;

/** Time for every node and the waiting command to learn that the shutdown of the mesh is complete. */
const SETTLE_MS = 3 * SECOND;

type Mesh = Pick<MeshNode, 'status' | 'record'>;

/**
 * Returns why this node cannot go offline now without loss of quorum, or undefined if it can. With one or two voters,
 * the person who approved has accepted the outage.
 */
export function quorumFault({ mesh, nodes }: Pick<StatusView, 'mesh' | 'nodes'>): string | undefined {
  const voters = nodes.filter(({ voter }) => voter);
  if (mesh === null || voters.length <= 2 || !voters.some(({ self }) => self)) return undefined;
  const others = voters.filter(({ self, liveness }) => !self && liveness === 'up').length;
  return others >= mesh.quorum
    ? undefined
    : `without this node only ${String(others)} of ${String(voters.length)} voters would be online, and quorum needs ${String(mesh.quorum)}`;
}

/**
 * Waits until the mesh would keep quorum without this node, because the previous voter may still be rebooting. Throws
 * after `quorumMsMax`.
 */
async function quorumStays(mesh: Mesh): Promise<void> {
  const deadline = systemClock.mono() + LIMITS.quorumMsMax;
  for (;;) {
    const why = quorumFault(mesh.status());
    if (why === undefined) return;
    if (systemClock.mono() > deadline) throw new Fault(ERROR_CODE.quorumWouldBeLost, why);
    await pause(POLL_MS);
  }
}

async function look(power: Power, action: PowerAction, mesh: Mesh): Promise<Ready> {
  const missing = await power.missingProgram(action);
  if (missing !== undefined) return { can: false, text: `${missing} is not installed` };
  const up = formatDuration(power.uptimeMs());
  const { nodes } = mesh.status();
  const isOnlyVoter = nodes.some(({ self, voter }) => self && voter) && nodes.filter(({ voter }) => voter).length === 1;
  return {
    can: true,
    text: `up for ${up}${isOnlyVoter ? '; the only voter: the mesh is read-only while it is offline' : ''}`,
  };
}

/**
 * Returns the `reboot` action. `note` is the path of a file that keeps the old boot id, so that the agent can verify
 * afterwards that the machine rebooted.
 */
export function reboot(power: Power, mesh: Mesh, note: string): Performer {
  return {
    look: () => look(power, 'reboot', mesh),
    act: async () => {
      await quorumStays(mesh);
      replaceFile(note, utf8(power.bootId()), 0o600);
      const refusal = await power.request('reboot').then(() => undefined, messageOf);
      if (refusal === undefined) await pause(LIMITS.downMsMax);
      rmSync(note, { force: true });
      throw new Fault(
        ERROR_CODE.approvedCommandFailed,
        refusal ?? `it is still running ${formatDuration(LIMITS.downMsMax)} after the reboot was requested`,
      );
    },
    after: () => {
      const before = existsSync(note) ? readFileSync(note, 'utf8') : null;
      rmSync(note, { force: true });
      if (before === null)
        return Promise.reject(
          new Fault(ERROR_CODE.approvedCommandFailed, 'the agent stopped before it could request the reboot'),
        );
      if (before === power.bootId())
        return Promise.reject(
          new Fault(ERROR_CODE.approvedCommandFailed, 'the agent restarted, but the machine did not reboot'),
        );
      return Promise.resolve('rebooted');
    },
  };
}

/**
 * Returns the `shutdown` action. The node reports its outcome before it powers off, because it cannot report
 * afterwards.
 */
export function shutdown(power: Power, mesh: Mesh): Performer {
  return {
    look: () => look(power, 'poweroff', mesh),
    act: async () => {
      await quorumStays(mesh);
      return powerOffAfter(power, mesh, async () => {
        const deadline = systemClock.mono() + REPORT_MS_MAX;
        do await pause(POLL_MS);
        while (unreportedShutdown(mesh) !== undefined && systemClock.mono() < deadline);
      });
    },
  };
}

/**
 * Starts this node's part in a shutdown of the whole mesh. The node stays on until every target has reported, so that
 * the log keeps its quorum. If the request is cancelled, no node powers off.
 */
export function shutDownWithMesh(power: Power, mesh: Mesh & Pick<MeshNode, 'highRiskRequest'>): string {
  const id = unreportedShutdown(mesh);
  if (id === undefined) throw new Fault(ERROR_CODE.approvedCommandFailed, 'the shutdown is no longer pending');
  return powerOffAfter(power, mesh, async () => {
    const deadline = systemClock.mono() + LIMITS.patienceMs;
    while (mesh.highRiskRequest(id).phase === 'certified' && systemClock.mono() < deadline) await pause(POLL_MS);
    if (mesh.highRiskRequest(id).phase !== 'done')
      throw new Fault(ERROR_CODE.approvedCommandFailed, 'the shutdown was cancelled, or another node did not report');
    await pause(SETTLE_MS);
  });
}

/** The id of the approved shutdown whose outcome for this node is not in the log yet. */
function unreportedShutdown(mesh: Mesh): string | undefined {
  const { approvals, self } = mesh.status();
  const isSelf = ({ aid }: { readonly aid: string }): boolean => aid === self.aid;
  return approvals.find(
    ({ operation, phase, targets, outcomes }) =>
      operation === 'shutdown' && phase === 'certified' && targets.some(isSelf) && !outcomes.some(isSelf),
  )?.id;
}

function powerOffAfter(power: Power, mesh: Mesh, wait: () => Promise<void>): string {
  const powerOff = async (): Promise<void> => {
    await wait();
    await power.request('poweroff');
  };
  powerOff().catch((error: unknown) => {
    mesh.record({
      code: 'SHUTDOWN_FAILED',
      severity: 'warning',
      text: `this machine failed to shut down: ${messageOf(error)}`,
    });
  });
  return 'shutting down';
}
