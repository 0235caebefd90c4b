import { test } from 'node:test';
import { skipUnless } from '../../support/program.ts';
import { canIsolate, testDevelopment } from '../../support/test-bed.ts';
import { macosStandIn } from './stand-in.ts';

const skip = skipUnless(canIsolate(), 'needs Linux, root, unshare and ip');

test('a stand-in for macOS', { skip }, (t) => testDevelopment(t, macosStandIn()));
