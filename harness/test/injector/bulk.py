# Sends to one peer over one TCP connection, at most MEGABYTES a second for 30 s, and logs what TCP saw in each second.
import contextlib, socket, struct, sys, threading, time

address, peer, megabytes = sys.argv[1], sys.argv[2], float(sys.argv[3])
server = socket.create_server((address, 7000))

def drain(connection):
    buffer = bytearray(1 << 20)
    while connection.recv_into(buffer): pass

def send():
    while (link := socket.socket()).connect_ex((peer, 7000)): time.sleep(0.1)
    # Benchmarks also run builds whose members inherit the host's choice.
    with contextlib.suppress(OSError): link.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b'cubic')
    block = bytes(100_000)
    for _ in range(30):
        start, sent = time.monotonic(), 0
        while (elapsed := time.monotonic() - start) < 1:
            if sent > elapsed * megabytes * 1e6: time.sleep(0.001)
            else: sent += link.send(block)
        info = struct.unpack('8x24I', link.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104))
        print(f'{sent / elapsed / 1e6:.1f} MB/s, round trip {info[15] / 1000:.1f} ms, window {info[18]}, {info[23]} retransmissions', flush=True)

if megabytes > 0: threading.Thread(target=send, daemon=True).start()
while True: threading.Thread(target=drain, args=(server.accept()[0],), daemon=True).start()
