/** What a move to another disk could not save of a service's volumes. */
export interface VolumeLoss {
  readonly service: string;
  /** `file`: its bad blocks have become zeros. `salvaged`: a snapshot lacks its unreadable files. `left-out`: a snapshot. */
  readonly kind: 'file' | 'salvaged' | 'left-out';
  /** `VOLUME/PATH`, or the snapshot's ID. */
  readonly name: string;
}

/** What the move offers for damaged files. */
export interface Rescue {
  readonly signal: AbortSignal;
  /** A tar archive of the file `SERVICE/VOLUME/PATH` from the newest backup. Throws if there is none. */
  fromBackup(path: string): AsyncIterable<Uint8Array>;
  /** Durable when it returns. */
  onLoss(loss: VolumeLoss): void;
}
