/** A short run of the mishap suite: a `daemon-reload` with a new address, and a missing state file with a full disk. */
import { testMishaps } from '../mishaps/suite.ts';

testMishaps([3, 5]);
