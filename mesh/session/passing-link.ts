/**
 * A link whose history is discarded with its connection, for the lobby and for connections between meshes. Nothing is signed or stored, and its chain is
 * separate from any member's.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { LinkChain } from '#mesh/hcth/link-chain.ts';
import { genesisPosition } from '#mesh/hcth/resume.ts';
import type { PeerIdentity } from './host.ts';
import { Link, type LinkStart } from './link.ts';

/** Creates a temporary link. `label` keeps its chain heads distinct from those of other kinds of link. */
export function passingLink(
  crypto: CryptoPort,
  self: Pick<PeerIdentity, 'aid' | 'boot'>,
  peer: Pick<PeerIdentity, 'aid' | 'boot'>,
  label: Uint8Array,
): LinkStart {
  const anchor = crypto.sha256(label);
  const link = new Link({
    sending: new LinkChain(crypto, genesisPosition(crypto, self.aid, peer.aid, self.boot, anchor)),
    receiving: new LinkChain(crypto, genesisPosition(crypto, peer.aid, self.aid, peer.boot, anchor)),
    ownCheckpoint: null,
    peerCheckpoint: null,
  });
  return { link, announce: null, recorded: false };
}
