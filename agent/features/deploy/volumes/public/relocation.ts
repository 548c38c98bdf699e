/** What a move to another disk could not save of a service's volumes. */
export interface VolumeLoss {
  readonly service: string;
  /**
   * What was lost. `file`: a file's bad blocks have become zeros. `salvaged`: a snapshot lacks its unreadable files.
   * `left-out`: a snapshot was not copied.
   */
  readonly kind: 'file' | 'salvaged' | 'left-out';
  /** The file as `VOLUME/PATH`, or the snapshot's ID. */
  readonly name: string;
}

/** The means that a move to another disk provides for repairing damaged files. */
export interface Rescue {
  readonly signal: AbortSignal;
  /** Records a loss. The record is durable when this returns. */
  onLoss(loss: VolumeLoss): void;
}

/** Streams the file `SERVICE/VOLUME/PATH` of the newest backup as a tar archive. Throws if there is none. */
export type BackedUpFiles = (path: string, signal: AbortSignal) => AsyncIterable<Uint8Array>;
