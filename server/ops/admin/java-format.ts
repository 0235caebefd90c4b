import type { Int64 } from 'jute-ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import { toHostAddress } from '../../clients/connection/remote-address.ts';

/**
 * Formats a number as Java's `Double.toString`: always with a fraction, and with an exponent below
 * 0.001 and from ten million on (`0.0`, `1.7547`, `5.0E-4`, `1.25E7`).
 */
export function javaDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : `${value}`;
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-3 && size < 1e7)) return withFraction(`${value}`);
  const [digits, exponent] = value.toExponential().split('e');
  return `${withFraction(digits!)}E${Number(exponent)}`;
}

/**
 * Formats the remote address of a socket as Java does: `/127.0.0.1:53714`,
 * `/[0:0:0:0:0:0:0:1]:53714`.
 *
 * `address` is that of Node.js. An IPv4 client on a listener for both families is shown as IPv4.
 * The zone of a link-local address is kept.
 */
export function javaSocketAddress(address: string, port: number): string {
  const host = toHostAddress(address);
  if (!host.includes(':')) return `/${host}:${port}`;
  const [, zone] = address.split('%');
  return `/[${host}${zone === undefined ? '' : `%${zone}`}]:${port}`;
}

/**
 * Formats a time as Java's `Date`, in UTC: `Sun Nov 22 10:22:20 UTC 2026`.
 *
 * deviates: Java prints local time with the name of the zone, which is unknown here.
 */
export function javaDate(msSince1970: number): string {
  const [weekday, day, month, year, time] = new Date(msSince1970).toUTCString().split(/,? /);
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}

/** Formats a time as `2026-02-11 20:18`, in UTC. */
export function minuteInUtc(msSince1970: number): string {
  return isoUtcTime(msSince1970).slice(0, 16).replace('T', ' ');
}

/** Formats signed 64 bits in decimal. */
export function int64ToDecimal({ hi, lo }: Int64): string {
  return `${(BigInt(hi) << 32n) | BigInt(lo >>> 0)}`;
}

function withFraction(digits: string): string {
  return digits.includes('.') ? digits : `${digits}.0`;
}
