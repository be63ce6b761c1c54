package jet

import "testing"

func TestCommonSize(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct{ quota, used, want int64 }{
		{1e9, 0, 1024 * mib},
		{1e9, 767 * mib, 1024 * mib},
		{1e9, 768 * mib, 2048 * mib},
		{1 << 40, 0, 2048 * mib},
	} {
		o := &operator{want: LogConfig{Quota: c.quota}}
		o.account.Limits.MaxBytesRequired = true
		if got := o.commonSize(4, c.used); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
