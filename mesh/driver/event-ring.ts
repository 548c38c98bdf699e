/**
 * The node's event log: one JSON line per event, in a rotated file. Lines are not synced, so a power cut may lose the last ones. A full disk does not stop the
 * node; the next line written says how many were lost.
 */
import { join } from 'node:path';
import { concat, textOf, utf8 } from '#core/bytes/bytes.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { isFault } from '#core/errors/fault.ts';
import { appendToFile, type DiskCalls, moveAside, readWholeFile } from '#core/node/disk.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';

const NEWLINE = 10;
/**
 * The largest event file that is read. A file never exceeds its rotation size by more than one batch, so a larger file
 * was not written by the agent.
 */
const FILE_BYTES_MAX = 2 * LIMITS.eventFileBytesMax;

/** The node's event log: the newest events in memory, and a longer history in two rotated files. */
export class EventRing {
  readonly #path: string;
  readonly #rotated: string;
  readonly #calls: DiskCalls | undefined;
  readonly #recent: EventRecord[] = [];
  readonly #listeners = new Set<(event: EventRecord) => void>();
  #bytes = 0;
  #lost = 0;
  /** Whether the file ends in an incomplete line, so that the next write must start a new line. */
  #torn = false;
  /** Why the files could not be read. Events are still kept in memory. */
  readonly problems: string[] = [];

  constructor(folder: string, calls?: DiskCalls) {
    this.#path = join(folder, 'events.jsonl');
    this.#rotated = join(folder, 'events.1.jsonl');
    this.#calls = calls;
    for (const path of [this.#rotated, this.#path]) {
      const bytes = this.#read(path);
      for (const event of readEvents(bytes)) this.#remember(event);
      this.#bytes = bytes.length;
      this.#torn = bytes.length > 0 && bytes.at(-1) !== NEWLINE;
    }
  }

  /** Appends events and notifies the listeners. */
  add(events: readonly EventRecord[]): void {
    if (events.length === 0) return;
    let text = '';
    for (const event of events) {
      text += `${JSON.stringify(this.#lost > 0 ? { ...event, lost: this.#lost } : event)}\n`;
      this.#remember(event);
    }
    this.#append(utf8(text), events.length);
    for (const event of events) for (const listener of this.#listeners) listener(event);
  }

  /** Returns the latest `limit` events, newest first. */
  recent(limit: number): readonly EventRecord[] {
    return this.#recent.slice(Math.max(0, this.#recent.length - limit)).reverse();
  }

  /** Call back for each new event until the returned function is called. */
  listen(listener: (event: EventRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #remember(event: EventRecord): void {
    this.#recent.push(event);
    if (this.#recent.length > LIMITS.eventsRecentMax * 2) this.#recent.splice(0, LIMITS.eventsRecentMax);
  }

  #read(path: string): Uint8Array {
    try {
      return readWholeFile(path, FILE_BYTES_MAX, this.#calls) ?? new Uint8Array(0);
    } catch (error) {
      if (!isFault(error)) throw error;
      this.problems.push(error.message);
      return new Uint8Array(0);
    }
  }

  #append(lines: Uint8Array, count: number): void {
    try {
      if (this.#bytes > 0 && this.#bytes + lines.length > LIMITS.eventFileBytesMax) {
        moveAside(this.#path, this.#rotated, this.#calls);
        this.#bytes = 0;
        this.#torn = false;
      }
      const bytes = this.#torn ? concat(Uint8Array.of(NEWLINE), lines) : lines;
      appendToFile(this.#path, bytes, this.#calls);
      this.#bytes += bytes.length;
      this.#torn = false;
      this.#lost = 0;
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#lost += count; // the disk is full or gone; a later line reports the loss
      this.#torn = true; // part of it may have been written
    }
  }
}

// Skips torn and undecodable lines. No decision depends on the event log.
function readEvents(bytes: Uint8Array): EventRecord[] {
  const events: EventRecord[] = [];
  let start = 0;
  while (start < bytes.length) {
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline < 0 ? bytes.length : newline;
    const event = parseEvent(textOf(bytes.subarray(start, end)) ?? '');
    if (event !== undefined) events.push(event);
    start = end + 1;
  }
  return events;
}

function parseEvent(line: string): EventRecord | undefined {
  const value = jsonOf(line);
  return isEvent(value) ? value : undefined;
}

function isEvent(value: unknown): value is EventRecord {
  return (
    typeof value === 'object' &&
    value !== null &&
    'code' in value &&
    typeof value.code === 'string' &&
    'at' in value &&
    typeof value.at === 'number'
  );
}
