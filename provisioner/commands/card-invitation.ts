/** The steps shared by personalising a system image and a mounted SD card: adding the invitation and the agent. */
import type { Readable } from 'node:stream';
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { DAY } from '#core/time/time.ts';
import { parseToken } from '#mesh/admission/token.ts';
import { remoteInvitationWarning } from '#mesh/node/relay/invitation-advice.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import type { CardPlan } from '#provisioner/image/card/personalise.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import { cardLabel } from '#provisioner/seed/silent-cards.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';

/** How long an SD card's invitation is valid by default. A card may be stored for days before its first boot. */
export const INVITATION_MS_DEFAULT = 7 * DAY;
/** How many PCs can join with the invitation on one installer USB stick. */
export const INSTALLER_USES = 20;

function effectOfConfirming({ install }: Seed, invocation: Invocation): string {
  const apps = invocation.flag('remote') ? 'only its own' : 'your';
  const who = install
    ? `each of up to ${INSTALLER_USES} PCs that this stick installs`
    : 'the board that starts from this card';
  return `${who} gets ${apps} apps' data and passwords`;
}

/**
 * Throws if `--remote` is given but no invitation will be created. Only the invitation marks a node as a remote device,
 * so any other way to join would make an ordinary node.
 */
function refuseUnmarked(seed: Seed, invocation: Invocation): void {
  if (invocation.flag('remote') && !needsInvitation(seed))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--remote needs a new invitation, but the card is given another way to join',
      {
        next: 'Leave out the mesh, the invitation and --setup. An invitation from `robonet invite --remote` needs no --remote here.',
      },
    );
}

interface Inviter {
  readonly invocation: Invocation;
  readonly context: VerbContext;
  readonly sponsor: () => Promise<Sponsor>;
}

export function needsInvitation({ mesh, invitation, setup_code: code }: Seed): boolean {
  return mesh === undefined && invitation === undefined && code === undefined;
}

/** Describes, for a dry run, the invitation and the confirmation that an SD card would get. */
export function admissionSteps(seed: Seed, name: string, invocation: Invocation): readonly string[] {
  refuseUnmarked(seed, invocation);
  if (!needsInvitation(seed)) return [];
  return [
    `create an invitation for ${name}${invocation.flag('remote') ? ' as a remote device' : ''}`,
    ...(invocation.flag('unconfirmed') ? [] : [`confirm ${name}: ${effectOfConfirming(seed, invocation)}`]),
  ];
}

/**
 * Calls `write` with the plan, after adding an invitation if the plan needs one. Revokes that invitation if `write`
 * fails.
 */
export async function withInvitation(
  plan: CardPlan,
  { invocation, context, sponsor }: Inviter,
  write: (plan: CardPlan) => Promise<void>,
): Promise<{ readonly mesh: string | null; readonly tokenId: string | null; readonly setupCode?: string }> {
  refuseUnmarked(plan.seed, invocation);
  if (!needsInvitation(plan.seed)) {
    await write(plan);
    const { mesh = null, invitation, setup_code: setupCode } = plan.seed;
    if (setupCode === undefined || mesh !== null || invitation !== undefined) return { mesh, tokenId: null };
    context.output.line(
      `Once the board runs, open http://${plan.name ?? 'robonet'}.local and enter the set-up code ${setupCode}`,
    );
    return { mesh, tokenId: null, setupCode };
  }
  const member = await sponsor().catch((error: unknown) => {
    if (!isFault(error, ERROR_CODE.noMeshToJoin) || invocation.text('via') !== undefined) throw error;
    const next = 'For the first card of a mesh, add --setup. Otherwise name a running member with --via USER@HOST.';
    throw new Fault(ERROR_CODE.noMeshToJoin, error.message, { next });
  });
  const {
    meshName: mesh,
    token,
    tokenId,
  } = await member.invite(
    plan.seed.install ? 'installer stick' : cardLabel(plan.machine, plan.name),
    context.signal,
    invocation.number('expires') ?? INVITATION_MS_DEFAULT,
    { isRemote: invocation.flag('remote'), uses: plan.seed.install ? INSTALLER_USES : 1 },
  );
  try {
    await write({ ...plan, seed: { ...plan.seed, mesh, invitation: token } });
  } catch (error) {
    const isRevoked = await member.revoke(tokenId);
    context.output.note(
      isRevoked
        ? `its invitation ${tokenId} is revoked`
        : `its invitation is still open: robonet invite revoke ${tokenId}`,
    );
    throw error;
  }
  const needsAddress = invocation.flag('remote') && plan.seed.peers === undefined;
  const warning = needsAddress ? remoteInvitationWarning(token) : undefined;
  if (warning !== undefined) context.output.note(warning);
  if (invocation.flag('unconfirmed')) return { mesh, tokenId };
  const refusal = await member.confirm(['--invitation', tokenId], context.signal);
  context.output.note(
    refusal === null
      ? `${effectOfConfirming(plan.seed, invocation)}; if you lose the card before that, run: robonet invite revoke ${tokenId}`
      : `warning: the card is not confirmed yet (${refusal}); you can also confirm the board after it has joined`,
  );
  return { mesh, tokenId };
}

/**
 * Returns the ID of the single-use invitation that `after` overwrites, or null. An invitation with several uses may be
 * on other SD cards too, so it must not be revoked.
 */
export function replacedInvitation(before: Seed, after: Seed): string | null {
  if (before.invitation === undefined || before.invitation === after.invitation) return null;
  const reading = parseToken(before.invitation);
  return reading.kind === 'token' && reading.token.uses === 1 ? hex(reading.token.tokenId) : null;
}

/** Revokes an SD card's earlier invitation. A failure is only a warning, because the card is ready either way. */
export async function revokeReplaced(tokenId: string, { context, sponsor }: Inviter): Promise<void> {
  const isRevoked = await sponsor()
    .then((member) => member.revoke(tokenId))
    .catch((error: unknown) => {
      if (isFault(error)) return false;
      throw error;
    });
  context.output.note(
    isRevoked
      ? `revoked the card's earlier invitation ${tokenId}`
      : `warning: the card's earlier invitation may still be valid; in its mesh, run: robonet invite revoke ${tokenId}`,
  );
}

/**
 * Opens the gzipped arm64 agent, to add to a system that has no agent. All supported systems of that kind are 64-bit
 * ARM.
 */
export async function packedAgent(invocation: Invocation): Promise<Readable> {
  const agents = findAgentImages(invocation.text('agents') ?? null);
  return agents.open(await agents.describe('arm64'));
}
