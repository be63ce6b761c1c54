umask 077
cat >shared.conf <<END
listen: 127.0.0.1:$PORT
jetstream { store_dir: store, sync_interval: always }
authorization { user: team, password: pass-4711 }
END
