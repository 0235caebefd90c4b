// Queue: a worker ends in the middle of a job, and another worker gets that job.
import { connect } from 'okapi';
import { Queue } from 'okapi/recipes';
import { startServer } from 'okapi/testing';

const servers = process.env['OKAPI_SERVER'] || (await startServer()).address;
await using producer = await connect({ servers, reopenSession: true });
await producer.deleteRecursive('/examples/jobs');

const jobs = new Queue(producer, '/examples/jobs');
for (const job of ['resize', 'upload', 'notify']) await jobs.put(job);

const ada = await connect({ servers, reopenSession: true });
const unfinished = await new Queue(ada, '/examples/jobs').take();
await ada.close();
console.log(`ada takes ${unfinished.data}, and ends before it is done`);

await using ben = await connect({ servers, reopenSession: true });
for await (const job of new Queue(ben, '/examples/jobs')) {
  console.log(`ben does ${job.data}`);
  await job.ack(); // Only this removes a job.
  if ((await jobs.length()) === 0) break;
}

await producer.deleteRecursive('/examples/jobs');
