/**
 * Record ids, of 32 hex digits each. A writer numbers its records, so that the tombstones of consecutive records can be
 * merged into one range tombstone. A record's serial is its writer's random series, followed by that number.
 *
 * | Id of | Digits |
 * |---|---|
 * | a version | time (12), series (14), number (6) |
 * | an upload or a part | `00`, series, number, `UPLOAD_ID_SUFFIX` |
 * | a range tombstone | `ffffff`, series, first number, last number |
 *
 * A record may have random digits in place of the serial, as a conflict copy has. Such a record is
 * therefore alone in its series, and is never merged.
 */
import { isUploadId, recordId, UPLOAD_ID_SUFFIX } from '#agent/features/storage/objects/public/version.ts';

const SERIES_DIGITS = 14;
const NUMBER_DIGITS = 6;
const SERIAL_DIGITS = SERIES_DIGITS + NUMBER_DIGITS;
const TIME_DIGITS = 12;
const UPLOAD_PREFIX = '00';
/** As the start of a time, it lies after the year 10,000. */
const RANGE_PREFIX = 'ffffff';
export const NUMBER_MAX = 16 ** NUMBER_DIGITS - 1;

/** The SQL for the serial of the column `id`. The index `records_by_serial` stores it, so a change needs a migration. */
export const SERIAL_SQL = "substr(id, CASE WHEN substr(id, 23) = 'ffffffffff' THEN 3 ELSE 13 END, 20)";

/** Consecutive records of one series, from `first` up to and including `last`. */
export interface Range {
  readonly series: string;
  readonly first: number;
  readonly last: number;
}

export function serialOf(series: string, number: number): string {
  return series + digitsOf(number);
}

export function isRangeId(id: string): boolean {
  return id.startsWith(RANGE_PREFIX);
}

export function rangeIdOf({ series, first, last }: Range): string {
  return RANGE_PREFIX + serialOf(series, first) + digitsOf(last);
}

/** Returns the records that an id stands for: those of a range tombstone, or else the one record. */
export function rangeOf(id: string): Range {
  const isRange = isRangeId(id);
  const ownOffset = isUploadId(id) ? UPLOAD_PREFIX.length : TIME_DIGITS;
  const offset = isRange ? RANGE_PREFIX.length : ownOffset;
  const numberAt = (at: number): number => Number.parseInt(id.slice(at, at + NUMBER_DIGITS), 16);
  const first = numberAt(offset + SERIES_DIGITS);
  return {
    series: id.slice(offset, offset + SERIES_DIGITS),
    first,
    last: isRange ? numberAt(offset + SERIAL_DIGITS) : first,
  };
}

/**
 * Issues one writer's ids. The series is never stored: a disk that is cloned or restored would issue its numbers a
 * second time, and a range tombstone would then hide a record that nobody deleted.
 */
export class IdSeries {
  readonly #randomHex: (bytes: number) => string;
  readonly #isTaken: (id: string) => boolean;
  #series: string | undefined;
  #number = 0;

  /** `isTaken` is true for an id that a forged tombstone covers. The writer then leaves that series. */
  constructor(randomHex: (bytes: number) => string, isTaken: (id: string) => boolean) {
    this.#randomHex = randomHex;
    this.#isTaken = isTaken;
  }

  next(time: number, isUpload: boolean): string {
    for (;;) {
      if (this.#series === undefined || this.#number === NUMBER_MAX) {
        this.#series = this.#randomHex(SERIES_DIGITS / 2);
        this.#number = 0;
      }
      const serial = serialOf(this.#series, this.#number);
      const id = isUpload ? UPLOAD_PREFIX + serial + UPLOAD_ID_SUFFIX : recordId(time, serial);
      this.#number += 1;
      if (!this.#isTaken(id)) return id;
      this.#series = undefined;
    }
  }
}

function digitsOf(number: number): string {
  return number.toString(16).padStart(NUMBER_DIGITS, '0');
}
