/** Where the files of a backup are. Paths are relative to its top folder, with `/` as the separator. */

/** The content of a file to write. It must be iterable more than once, because a failed write is repeated. */
export type Content = AsyncIterable<Uint8Array> | readonly Uint8Array[];

export interface Storage {
  /** The folder or address, for messages. */
  readonly name: string;
  /**
   * True for a remote target. Its requests and downloads may be billed, and an interrupted write may leave a partial
   * file.
   */
  readonly isRemote: boolean;
  /** True if every file that exists was uploaded whole, so that it need not be read back before it is reused. */
  readonly hasAtomicUploads: boolean;
  /** Creates the folder if the storage has folders, and clears what interrupted writes have left in it. */
  prepare(folder: string): Promise<void>;
  /** Returns the names in a folder. Empty for a folder that does not exist. */
  list(folder: string): Promise<string[]>;
  /** Returns the sizes of the files in the folder and in its subfolders, by file name. */
  sizes(folder: string): Promise<ReadonlyMap<string, number>>;
  /** Returns a file's size in bytes, or undefined if it does not exist. */
  size(path: string): Promise<number | undefined>;
  /** Returns a file's content, or undefined if it does not exist. The caller must start to read the content. */
  get(path: string): Promise<AsyncIterable<Uint8Array> | undefined>;
  /** Reads a range of a file. Returns fewer bytes if the file is shorter, missing or unreadable. */
  read(path: string, offset: number, length: number): Promise<Buffer>;
  put(path: string, size: number, content: Content): Promise<void>;
  /** Renames a file. Does nothing if the file does not exist. */
  rename(from: string, to: string): Promise<void>;
  canDelete(): Promise<boolean>;
  /** Deletes a file. Does nothing if the file does not exist, or the storage refuses all deletes. */
  delete(path: string): Promise<void>;
  /** Makes the deletes in the folder durable. */
  sync(folder: string): Promise<void>;
  close(): Promise<void>;
}
