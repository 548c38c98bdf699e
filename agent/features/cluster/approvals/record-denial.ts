/** Stores a denial for its requester, whose client may have closed. */
import { type DenialNote, DENIAL_KEYS } from '#agent/lib/requests/denials.ts';
import { explainRequest } from '#agent/lib/requests/explain-request.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { decodeEndorsement, endorsementMessage } from '#mesh/approvals/endorsement.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';

/** The longest wait for the store. A denial must get through without a quorum, even if its note does not. */
const STORE_MS = 2 * SECOND;

/** Call this before the denial is submitted, so that a waiting requester finds the note as soon as the request ends. */
export async function recordDenial(platform: Platform, request: string, adminsReason?: string): Promise<void> {
  const view = await explainRequest(platform, platform.node.highRiskRequest(request));
  if (view.phase !== 'open') return;
  const summary = view.effects === undefined ? undefined : view.summary;
  const note: DenialNote = {
    ...(adminsReason !== undefined && { reason: adminsReason }),
    ...(summary !== undefined && { summary }),
  };
  const stored = platform.store.put(DENIAL_KEYS + view.id, note, { ttlMs: DAY });
  await Promise.race([stored.catch(ignoreFault), systemClock.sleep(STORE_MS, { ref: false })]);
}

/** Throws unless `bytes` is an admin's signed cancellation of this request, so that nobody else can supply its reason. */
export async function requireAdminsDenial({ node }: Platform, request: string, bytes: Uint8Array): Promise<void> {
  const crypto = createNodeCrypto();
  const endorsement = decodeEndorsement(bytes);
  const digest = decodeRequestEntry(crypto, await node.approvals.entry(request))?.request.digest;
  const admins = (await node.approvals.operators()).filter(({ role }) => role === 'admin');
  const isValid =
    endorsement !== undefined &&
    digest !== undefined &&
    admins.some(({ key }) => bytesEqual(key, endorsement.key)) &&
    crypto.verify(endorsement.key, endorsement.signature, endorsementMessage('cancel', digest));
  if (!isValid) throw new Fault(ERROR_CODE.nodeCannotApprove, "a denial needs an admin's cancellation of that request");
}
