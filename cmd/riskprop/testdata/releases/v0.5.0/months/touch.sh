# The digest of an export covers the times of its files, which git does not keep.
TZ=UTC touch -t 202505010000 ./*/exports/*/*
