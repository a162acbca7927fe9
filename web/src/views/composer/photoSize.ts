/** How far a photo can be reduced while a photographed page or a screenshot stays legible. */

const LONG_SIDE_PX = 2_560;
const SHORT_SIDE_PX = 1_920;
/** Longer pictures are mostly screenshots, whose text has no pixel to spare. */
const ASPECT_RATIO_MAX = 2;

interface Size {
    width: number;
    height: number;
}

/** Returns null if the picture has to stay as it is. */
export function reducedSize({ width, height }: Size): Size | null {
    const long = Math.max(width, height);
    const short = Math.min(width, height);
    if (long > short * ASPECT_RATIO_MAX) return null;

    const scale = Math.min(1, Math.max(LONG_SIDE_PX / long, SHORT_SIDE_PX / short));
    return { width: Math.round(width * scale), height: Math.round(height * scale) };
}
