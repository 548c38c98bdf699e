/** Converts join requests and invitations to the views that clients display. */
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import type { LobbyEntry } from '#mesh/admission/lobby.ts';
import { tokenStanding, type TokenState } from '#mesh/admission/registry.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { decodeCapabilitiesAlone } from '#mesh/node/links/facts-codec.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { AdmissionRequest, InvitationShown } from '#mesh/node/state/views.ts';

export function requestView(entry: LobbyEntry): AdmissionRequest {
  return {
    fingerprint: entry.fingerprint,
    aid: aidText(entry.aid),
    name: entry.name,
    address: entry.address,
    since: Math.floor(entry.since),
    expiresAt: Math.floor(entry.expiresAt),
    capabilities: decodeCapabilitiesAlone(entry.capabilities),
  };
}

/** An invitation's state, without its secret. */
export function invitationView(token: TokenState, mesh: MeshState, wall: Millis): InvitationShown {
  return {
    tokenId: token.text,
    meshId: hex(mesh.id),
    meshName: mesh.mesh.genesis.name,
    expiresAt: token.expiresAt,
    // The remaining uses.
    uses: Math.max(0, token.uses - token.usedBy.length),
    role: token.role,
    standing: tokenStanding(token, wall),
    label: token.label,
    usedBy: token.usedBy.map(aidText),
  };
}
