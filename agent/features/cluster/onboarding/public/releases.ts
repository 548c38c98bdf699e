/** The signed releases from which PCs boot over the network. The update feature reads them. */

interface ReleaseFile {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface Releases {
  /** Returns the release URL that the mesh follows, or else the publisher's. Throws if there is none. */
  knownUrl(): string;
  /** Lists the files of the release at `url`. Throws unless its manifest is signed and not older than this agent. */
  files(url: string, signal: AbortSignal): Promise<readonly ReleaseFile[]>;
  /** Streams a release file from `offset`. The caller must verify its hash. */
  read(url: string, file: ReleaseFile, offset: number, signal: AbortSignal): AsyncIterable<Uint8Array>;
}
