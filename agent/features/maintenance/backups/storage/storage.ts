/** Where the files of a backup are. Paths are relative to its top folder, with `/` as the separator. */

/** A write that is repeated after a failure iterates it again. */
export type Content = AsyncIterable<Uint8Array> | readonly Uint8Array[];

export interface Storage {
  /** The folder or address, for messages. */
  readonly name: string;
  /** Requests and downloads may be billed, and a write that is cut off may leave a part of its file. */
  readonly isRemote: boolean;
  /** A file that exists was uploaded whole, so it need not be read back before it is reused. */
  readonly hasAtomicUploads: boolean;
  /** Creates the folder if the storage has folders, and clears what interrupted writes have left in it. */
  prepare(folder: string): Promise<void>;
  /** Empty for a folder that does not exist. */
  list(folder: string): Promise<string[]>;
  /** By name, the files in the folder and in its subfolders. */
  sizes(folder: string): Promise<ReadonlyMap<string, number>>;
  /** Undefined for a file that does not exist. */
  size(path: string): Promise<number | undefined>;
  /** Undefined for a file that does not exist. The caller must start to read the content. */
  get(path: string): Promise<AsyncIterable<Uint8Array> | undefined>;
  /** Returns less if the file is shorter, missing or unreadable. */
  read(path: string, offset: number, length: number): Promise<Buffer>;
  put(path: string, size: number, content: Content): Promise<void>;
  /** Does nothing if the file does not exist. */
  rename(from: string, to: string): Promise<void>;
  canDelete(): Promise<boolean>;
  /** Does nothing if the file does not exist, or the storage refuses all deletes. */
  delete(path: string): Promise<void>;
  /** Makes the deletes in the folder durable. */
  sync(folder: string): Promise<void>;
  close(): Promise<void>;
}
