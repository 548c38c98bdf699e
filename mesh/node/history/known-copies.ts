/** Recognizes machines that the owner has declared copies, also after they restart. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { ResolvedMachines } from '#mesh/admission/entries.ts';
import { type Boot, bootDigest } from '#mesh/hcth/boot-event.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';

export class KnownCopies {
  readonly #node: NodeContext;
  /** The log index of the resolution that applies to each later boot of a copy, by the digest of the boot event. */
  readonly #copies = new Map<string, number>();

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /** Whether this boot was declared a copy, or follows a boot that was. */
  isCopy(boot: Boot, object: SignedObject): boolean {
    return this.resolutionOf(boot, object) !== undefined;
  }

  /** Returns the log index of the resolution that marks this boot as a copy, or undefined if there is none. */
  resolutionOf(boot: Boot, object: SignedObject): number | undefined {
    const digest = hex(bootDigest(this.#node.crypto, object));
    const settled = this.#node.mesh?.registry.settled;
    const named = settled?.get(digest);
    if (named !== undefined) return named.is === 'copy' ? named.index : undefined;
    const before = hex(boot.previousBoot);
    const former = settled?.get(before);
    const index = this.#copies.get(digest) ?? (former?.is === 'copy' ? former.index : this.#copies.get(before));
    if (index !== undefined && this.#copies.size < LIMITS.proofsSeenMax) this.#copies.set(digest, index);
    return index;
  }

  /**
   * Returns whether this machine is the copy, the original or neither in a resolution. Both machines share the boots
   * from before the copy was made, so the latest matching boot decides.
   */
  roleOfThisMachine(machines: ResolvedMachines): 'copy' | 'original' | 'neither' {
    const past = [...this.#node.options.ownBoots, bootDigest(this.#node.crypto, this.#node.self.bootObject)].reverse();
    for (const own of past) {
      if (bytesEqual(own, machines.copy)) return 'copy';
      if (bytesEqual(own, machines.original)) return 'original';
    }
    return 'neither';
  }
}
