/** All load shapes, with clients that use TLS. */
import { SHAPES, type ShapeName } from '../../bench/herd/shapes.ts';
import { RUN_THREADS } from '../../support/socket-threads.ts';
import { testShapes } from './load-shape.ts';

testShapes(Object.keys(SHAPES) as ShapeName[], {
  hasTls: true,
  skip: RUN_THREADS === 0 && 'TLS is tested in the run with socket threads',
});
