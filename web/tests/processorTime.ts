/** The processor time of `work` in milliseconds. Unlike the time that passes, it does not grow on a busy machine. */
export function processorMs(work: () => void): number {
    const before = process.cpuUsage();
    work();

    return process.cpuUsage(before).user / 1000;
}
