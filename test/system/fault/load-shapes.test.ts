/** The load shapes other than that of `herd.test.ts`. */
import { SHAPES, type ShapeName } from '../../bench/herd/shapes.ts';
import { testShapes } from './load-shape.ts';

testShapes((Object.keys(SHAPES) as ShapeName[]).filter((name) => name !== 'read'));
