/** Creates the temporary link of a machine that waits for approval. The link's history is discarded when it closes. */
import { labelled } from '#mesh/hcth/labels.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { LinkStart } from '#mesh/session/link.ts';
import { passingLink } from '#mesh/session/passing-link.ts';

const LOBBY_ANCHOR_LABEL = labelled('HCTH1:lobby');

export function lobbyLink({ crypto, self }: NodeContext, peer: PeerIdentity): LinkStart {
  return passingLink(crypto, self, peer, LOBBY_ANCHOR_LABEL);
}
