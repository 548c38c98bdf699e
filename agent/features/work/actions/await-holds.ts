/** Delays an approved action while a program on this node keeps a hold. */
import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import { overrideCommand } from '#agent/features/cluster/holds/public/describe-wait.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { ACTION_LIMITS as LIMITS } from './public/limits.ts';
import type { OwnAction } from './public/registry.ts';
import type { ActTarget } from './public/request.ts';

const REBOOT = NODE_INTERRUPTIONS.reboot;
const INTERRUPTIONS: Readonly<Partial<Record<string, string>>> = {
  reboot: REBOOT,
  shutdown: NODE_INTERRUPTIONS.shutdown,
  'restart-service': NODE_INTERRUPTIONS.serviceRestart,
} satisfies Partial<Record<OwnAction['name'], string>>;

/** Describes the hold that would delay the action now, for the action's preview. Returns undefined if there is none. */
export async function previewHolds({ use, members }: Platform, action: string): Promise<string | undefined> {
  const what = INTERRUPTIONS[action];
  if (what === undefined) return undefined;
  const holds = await use('holds');
  return (await holds.check(members.self().aid, { what, isPreview: true }))?.text;
}

/** A node that does not respond passes, because it checks its holds again at its step. */
export async function refuseHeldReboot({ use }: Platform, targets: readonly ActTarget[]): Promise<void> {
  const holds = await use('holds');
  const refuseIfHeld = async ({ aid, name }: ActTarget): Promise<void> => {
    const postponement = await holds.check(aid, { what: REBOOT, isPreview: true }).catch(ignoreFault);
    if (postponement == null) return;
    throw new Fault(ERROR_CODE.holdKept, `the reboot of ${name} would have to wait for ${postponement.text}`, {
      next: inTerminal(
        `Run the command again when the hold has ended, or first run \`robonet ${overrideCommand(name, undefined)}\`.`,
      ),
    });
  };
  await Promise.all(targets.map(refuseIfHeld));
}

/**
 * Waits until no hold delays the action on this node. Throws if the approved request ends meanwhile, or if the hold
 * lasts too long, because an unfinished step delays other requests.
 */
export async function awaitHolds(platform: Platform, { name, operation }: OwnAction): Promise<void> {
  const { clock, members, node } = platform;
  const what = INTERRUPTIONS[name];
  if (what === undefined) return;
  const self = members.self().aid;
  const openRequests = (): readonly string[] =>
    node
      .status()
      .approvals.filter((each) => each.operation === operation && each.phase === 'certified')
      .filter(({ targets, outcomes }) => targets[outcomes.length]?.aid === self)
      .map(({ id }) => id);
  const requests = openRequests();
  const deadline = clock.mono() + LIMITS.holdMsMax;
  const holds = await platform.use('holds');
  for (;;) {
    const postponement = await holds.check(self, { what, id: requests[0] });
    if (postponement === null) return;
    if (clock.mono() > deadline) {
      const cause = `it gave up after ${formatDuration(LIMITS.holdMsMax)} of ${postponement.text}`;
      const override = overrideCommand(members.self().name, undefined);
      throw new Fault(ERROR_CODE.approvedCommandFailed, `${cause}; \`robonet ${override}\` ends a hold`);
    }
    await clock.sleep(postponement.retryMs, { signal: platform.signal });
    const isCancelled = !openRequests().some((id) => requests.includes(id));
    if (isCancelled)
      throw new Fault(ERROR_CODE.approvedCommandFailed, `${what} was cancelled while it waited for a hold`);
  }
}
